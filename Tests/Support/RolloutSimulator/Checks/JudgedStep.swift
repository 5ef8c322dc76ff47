import ClusterModel
import SimulationEngine

/// Identifies a slot of a replicated service, or a global service's tasks on one node.
struct SlotKey: Hashable {
  var number: Int
  var node: NodeID?

  init(_ task: ClusterTask) {
    number = task.slot
    node = task.slot > 0 ? nil : task.nodeID
  }
}

/// One service before and after one transaction of the control loops, as the judge sees it.
struct JudgedStep {
  struct Slot {
    var before: [ClusterTask] = []
    var after: [ClusterTask] = []
  }

  let service: ClusterService
  let tasks: [ClusterTask]
  /// The service after the transaction. `service` and `tasks` are the state before it.
  let next: ClusterService
  let nextTasks: [ClusterTask]
  let nodes: [ClusterNode]
  /// Whether the service's whole plan was stored, and not cut short by the transaction's budget.
  let isWhole: Bool
  let now: VirtualTime
  let time: Timestamp
  let slots: [(key: SlotKey, slot: Slot)]

  init(
    service: ClusterService, tasks: [ClusterTask], next: ClusterService, nextTasks: [ClusterTask], nodes: [ClusterNode],
    isWhole: Bool,
    now: VirtualTime, time: Timestamp
  ) {
    (self.service, self.tasks, self.next, self.nextTasks) = (service, tasks, next, nextTasks)
    (self.nodes, self.isWhole, self.now, self.time) = (nodes, isWhole, now, time)
    var slots: [SlotKey: Slot] = [:]
    for task in tasks { slots[SlotKey(task), default: Slot()].before.append(task) }
    for task in nextTasks { slots[SlotKey(task), default: Slot()].after.append(task) }
    self.slots = slots.map { ($0.key, $0.value) }.sorted {
      ($0.key.number, $0.key.node?.rawValue ?? "") < ($1.key.number, $1.key.node?.rawValue ?? "")
    }
  }

  var changesNothing: Bool { service == next && tasks == nextTasks }
  var isStartFirst: Bool { next.spec.order(of: next.rolloutPolicy).order == .startFirst }

  /// How many slots the service has, by the spec and the nodes.
  var slotCount: Int { slotCount(of: next) }

  func slotCount(of service: ClusterService) -> Int {
    switch service.spec.mode {
    case .replicated(let replicas): return replicas
    case .global:
      let held = Set(tasks.filter { $0.desiredState == .running }.compactMap(\.nodeID))
      return nodes.filter {
        $0.availability == .active && Self.allows($0, service.spec.task) && ($0.state == .ready || held.contains($0.id))
      }.count
    }
  }

  /// The number of surplus slots that a step which was cut short has not removed yet.
  var slotsLeft: Int { isWhole ? 0 : max(0, slots.count - slotCount) }

  /// The task's node. A drain does not move a task with data, so for such a task the node counts as active.
  func node(_ task: ClusterTask) -> ClusterNode? {
    var node = nodes.first { $0.id == task.nodeID }
    if task.hasData { node?.availability = .active }
    return node
  }

  /// Whether the task has not ended, and its node, if it has one, is up.
  func isThere(_ task: ClusterTask) -> Bool {
    !task.status.state.isTerminal && (task.nodeID == nil || node(task)?.state == .ready)
  }

  /// Whether the task serves client requests.
  func serves(_ task: ClusterTask) -> Bool {
    task.desiredState == .running && task.status.isServing && !task.isStandby && node(task)?.state == .ready
  }

  /// The blue-green rollout that is under way.
  var blueGreen: Rollout? { next.isRolling ? next.rollout.flatMap { $0.isBlueGreen ? $0 : nil } : nil }

  /// Whether the task has to stop regardless of any rollout, because its node is down, excluded or drained.
  func isForfeit(_ task: ClusterTask) -> Bool {
    guard let node = node(task), node.state == .ready, Self.allows(node, task.spec) else { return true }
    if task.slot == 0, !Self.allows(node, next.spec.task) { return true }
    return node.availability == .drain && (task.slot == 0 || node.drainDeadline.map { $0 <= time } ?? true)
  }

  /// Whether the rollout has finished with the slot: its new task has proved itself, has ended, or was counted as
  /// failed.
  func isSettled(_ slot: Slot) -> Bool {
    // The state before the step counts too, because a task that its platform rejected is replaced at once.
    (slot.after + slot.before).contains { task in
      guard task.desiredState == .running, task.revision == next.revision else { return false }
      return task.provenAt != nil || task.status.state.isTerminal || next.rollout?.failedTasks.contains(task.id) == true
    }
  }

  /// Whether the slot no longer exists, because it was scaled away or its node is no longer usable.
  func isGone(_ key: SlotKey, _ slot: Slot) -> Bool {
    if let id = key.node {
      return nodes.first { $0.id == id && $0.availability == .active && Self.allows($0, next.spec.task) }?.state
        != .ready
    }
    return slot.after.allSatisfy { $0.desiredState == .remove }
  }

  /// Whether the slot belongs to a global service, on a node that is down. A rollout does not wait for it.
  func isAway(_ key: SlotKey) -> Bool { key.node.map { id in nodes.first { $0.id == id }?.state != .ready } ?? false }

  /// Whether the task's node is draining or down, so that the task stops once its replacement runs.
  func isBeingLeft(_ task: ClusterTask) -> Bool { isDraining(task) || node(task)?.state == .down }

  func isDraining(_ task: ClusterTask) -> Bool { node(task)?.availability == .drain }

  static func allows(_ node: ClusterNode, _ spec: TaskSpec) -> Bool {
    spec.placement.constraints.allSatisfy { (try? Constraint(parsing: $0).matches(node)) ?? false }
  }
}
