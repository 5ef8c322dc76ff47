import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Sorts out the slots of a service that depend on a node which is down, so that no command waits for that node.
struct OfflineSlots {
  /// The tasks of the slots that ran as they should when their node was lost, and have no other node now.
  private(set) var unchanged: [ClusterTask] = []
  /// The nodes that are down, and have this version of the service already.
  private(set) var currentNodes: Set<NodeID> = []
  /// The nodes that a global service's change skips, and that get it when they return.
  private(set) var skippedNodes: Set<NodeID> = []
  /// Whether all nodes of an unchanged global service are down, so that it has no task to judge.
  private(set) var isOutOfSight = false
  /// The task or the service whose change cannot go on, and the nodes that it waits for.
  private(set) var waiting: (name: String, nodes: [ClusterNode])?

  /// - Parameter hasRun: whether a task on a node that is down counts as having run as it should.
  init(of service: ClusterService, in view: StoreView, now: Timestamp, hasRun: (ClusterTask) -> Bool) {
    guard view.nodes.contains(where: { $0.state == .down }), service.spec.schedule == nil,
      service.spec.mode.replicas != 0
    else { return }
    let wanted = view.wantedTasks(of: service).filter { !$0.status.state.isTerminal }
    let isCurrent = { (task: ClusterTask) in
      task.revision == service.revision && view.isOnDownNode(task) && task.status.follows(service.control)
        && hasRun(task)
    }
    currentNodes = Set(wanted.filter(isCurrent).compactMap(\.nodeID))
    let eligible = view.workers(matching: service.spec.task.placement.constraints).filter { $0.availability == .active }
    let down = eligible.filter { $0.state == .down }
    let isOnlyThere = !down.isEmpty && down.count == eligible.count
    if isOnlyThere, service.isRolling || currentNodes.isEmpty && service.spec.mode == .global {
      waiting = (service.spec.name, down)
    }
    guard service.spec.mode != .global else {
      skippedNodes = Set(down.map(\.id)).subtracting(currentNodes)
      isOutOfSight = isOnlyThere && waiting == nil
      return
    }
    // Such a task holds up its slot's update, or is the step that the update waits for.
    let unconfirmed = view.tasksAndRuns(ofService: service.id).first {
      ($0.revision != service.revision || $0.isStep || !$0.isMeantToRun) && UnconfirmedTasks.isAwaited($0, in: view)
    }
    if let task = unconfirmed, let node = task.nodeID.flatMap(view.node) { waiting = (task.displayName, [node]) }
    lazy var wouldGoTo = Self.placesIfAllWereUp(in: view, now: now)
    let slots = Dictionary(grouping: wanted.filter { $0.revision == service.revision }, by: \.slot)
    for (_, members) in slots.sorted(on: \.key) where members.allSatisfy({ !$0.isPlaced || view.isOnDownNode($0) }) {
      if !service.isRolling, members.contains(where: isCurrent) {
        unchanged += members
      } else if waiting == nil, let task = members.first(where: \.isPlaced) ?? (view.mayMakeRoom ? nil : members.first),
        let node = (task.isPlaced ? task.nodeID : wouldGoTo[task.id]).flatMap(view.node), node.state == .down
      {
        waiting = (task.displayName, [node])
      }
    }
  }

  private static func placesIfAllWereUp(in view: StoreView, now: Timestamp) -> [TaskID: NodeID] {
    var view = view
    for var node in view.nodes where node.state == .down {
      node.state = .ready
      node.orderedRestart = nil
      view.set(node)
    }
    let binder = VolumeBinder(StoreTransaction(base: view)) { .random() }
    let placed = Scheduler.placement(of: view.tasks, nodes: view.nodes, volumes: binder, now: now).changed
    return placed.filter(\.isPlaced).indexed(by: \.id).compactMapValues(\.nodeID)
  }
}
