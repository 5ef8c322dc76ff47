package import ClusterModel

/// The work queue of the control loops: which services need a new plan, and whether the scheduler needs to run. It is
/// fed with the store's changes, and ignores those that cannot affect a plan.
package struct Agenda {
  /// The share of the backlog in one pass. It bounds how long the backlog delays more urgent work.
  private static let backlogPerPass = 256

  private var everything = true
  private var services: Set<ServiceID> = []
  private var changedNodes: Set<NodeID> = []
  /// The services that are planned again only because a node's change could affect any service.
  private var backlog: [ServiceID] = []
  /// Whether the scheduler should retry the pending tasks, because free capacity or the nodes may have changed.
  private var placement = true
  private var wakes: [ServiceID: Timestamp] = [:]
  private var placementWake: Timestamp?
  /// Whether any node has been draining, rebooting or down. If so, a task coming up may allow an older task to stop.
  private var isMoving = false
  /// The services with a rollout under way. They are planned again whenever one of their tasks makes progress.
  private var rolling: Set<ServiceID> = []
  /// The services whose start, update, stop or deletion may be waiting for other services.
  private var waiting: Set<ServiceID> = []
  private var lastTaken: Timestamp?

  /// The earliest time at which work is due even if nothing changes in the store.
  package var nextWake: Timestamp? { [wakes.values.min(), placementWake].compactMap(\.self).min() }

  /// Whether `take` has left work for the next pass.
  package var hasBacklog: Bool { !backlog.isEmpty }

  package init() {}

  /// Initializes the agenda from a view of the store. The caller must then pass every later change to a `note` method.
  package mutating func begin(with nodes: some Sequence<ClusterNode>, _ services: some Sequence<ClusterService>) {
    rolling = Set(services.lazy.filter(\.isRolling).map(\.id))
    waiting = Set(services.lazy.filter { $0.mayWaitForOthers || $0.deleting }.map(\.id))
    isMoving = nodes.contains(where: \.isBeingLeft)
    addEverything()
  }

  package mutating func addEverything() {
    everything = true
    placement = true
  }

  package mutating func wake(_ service: ServiceID, at time: Timestamp?) { wakes[service] = time }
  package mutating func wakePlacement(at time: Timestamp) { placementWake = time }

  package mutating func note(node old: ClusterNode?, _ new: ClusterNode?) {
    if new?.isBeingLeft == true { isMoving = true }
    guard old.map(NodeFacts.init) != new.map(NodeFacts.init), let id = new?.id ?? old?.id else { return }
    changedNodes.insert(id)
    addEverything()
  }

  package mutating func note(service old: ClusterService?, _ new: ClusterService?) {
    if let new {
      if new.isRolling { rolling.insert(new.id) } else { rolling.remove(new.id) }
      if old?.rollout?.state != new.rollout?.state || old?.spec != new.spec || old?.revision != new.revision
        || old?.deleting != new.deleting || old?.isScript != new.isScript
        || old?.waitsToStart != new.waitsToStart || old?.awaitedJobs != new.awaitedJobs || old?.control != new.control
      {
        services.insert(new.id)
        services.formUnion(waiting)
      }
      // Run the scheduler after a revision change. A pending task may be waiting for this service to stop using some
      // data, and the new revision may change whether the service still mounts that data.
      if let old, old.revision != new.revision { placement = true }
      if let old, old.pins.contains(where: { new.pins[$0.key] != $0.value }) { placement = true }
      if new.mayWaitForOthers || new.deleting { waiting.insert(new.id) } else { waiting.remove(new.id) }
    } else if let old {
      services.remove(old.id)
      rolling.remove(old.id)
      waiting.remove(old.id)
      wakes[old.id] = nil
      services.formUnion(waiting)
    }
  }

  package mutating func addPlacement() { placement = true }

  package mutating func noteVolumeChange() {
    placement = true
    services.formUnion(waiting)
  }

  /// Notes a task's change. Most reports show only routine progress, and cause no work.
  package mutating func note(task old: ClusterTask?, _ new: ClusterTask?) {
    guard let task = new ?? old else { return }
    let ended = new.map { $0.status.state.isTerminal && old?.status.state.isTerminal != true } ?? true
    let takesOver = isMoving && new?.status.isUp == true && old?.status.isUp != true
    let beginsToWrite =
      isMoving && task.status.state >= .starting && old?.status.state != task.status.state
      && task.writesSharedVolume
    let hasCrashed = task.crashes?.count != old?.crashes?.count && task.hasCrashedRepeatedly
    let isWatched = rolling.contains(task.serviceID) && (old?.progress != new?.progress)
    let isUpdate = old != nil && new != nil
    let hasResolved = isUpdate && old?.status.imageDigest != new?.status.imageDigest
    let hasNewDesiredState = old != nil && old?.desiredState != new?.desiredState
    if ended || takesOver || beginsToWrite || hasCrashed || isWatched || hasResolved || hasNewDesiredState {
      services.insert(task.serviceID)
    }
    // Plan the waiting services again only when a fact that they depend on changes, and not after every report.
    if !waiting.isEmpty, old?.standing != new?.standing { services.formUnion(waiting) }
    if old == nil, task.run != nil { services.insert(task.serviceID) }
    if ended { placement = true }
    if let new, old == nil, new.status.state == .pending { placement = true }
    // The image's `VOLUME` paths are now known. A pending slot may turn out not to need its old anonymous volume.
    if task.status.hasMountedVolumes, old?.status.hasMountedVolumes == false, !(task.volumes + task.paths).isEmpty {
      placement = true
    }
  }

  /// Returns the work that is due, and removes it from the agenda.
  /// - Parameter onNode: the services that have a task on a node. After that node's change, they are planned first.
  package mutating func take(
    now: Timestamp, onNode: (NodeID) -> [ServiceID] = { _ in [] }, all: () -> [ServiceID]
  ) -> (services: [ServiceID], placement: Bool) {
    // The clock has been set back, so the stored wake-up times are meaningless.
    if let lastTaken, now < lastTaken { addEverything() }
    lastTaken = now
    let due = wakes.filter { $0.value <= now }.map(\.key)
    for service in due { wakes[service] = nil }
    if let time = placementWake, time <= now {
      placementWake = nil
      placement = true
    }
    if everything {
      // Those that have waited longest stay in front, or a node that keeps changing would starve them.
      let known = Set(backlog)
      backlog += all().filter { !known.contains($0) }.sorted()
    }
    let result = services.union(due).union(changedNodes.flatMap(onNode)).union(backlog.prefix(Self.backlogPerPass))
    backlog = Array(backlog.dropFirst(Self.backlogPerPass))
    defer {
      everything = false
      changedNodes = []
      services = []
      placement = false
    }
    return (result.sorted(), placement)
  }
}

extension ClusterService {
  /// Whether the service was stopped before its first start, such as a service that exists only to run a one-off
  /// command.
  package var isDormant: Bool { waitsToStart && control.isStopped }
  package var mayWaitForOthers: Bool {
    waitsToStart || awaitsJobs || isUpdatingAfterJobs || isUpdatingInOrder || control != appliedControl
  }
  /// Whether the update waits for the service's dependencies, because Compose replaces containers in dependency order.
  package var isUpdatingInOrder: Bool {
    isRolling && rollout?.kind == .update && spec.task.followsCompose && !spec.startsAfter.isEmpty
  }
  package var isUpdatingAfterJobs: Bool { isRolling && rollout?.kind == .update && !spec.startsAfterCompletion.isEmpty }
}

extension ClusterNode {
  var isBeingLeft: Bool { availability == .drain || state == .down || isRebooting }
}

/// The fields of a node that planning and scheduling depend on. A change of any other field causes no work.
private struct NodeFacts: Equatable {
  let id: NodeID
  let roles: Set<ClusterNode.Role>
  let labels: [String: String]
  let availability: ClusterNode.Availability
  let drainDeadline: Timestamp?
  let state: ClusterNode.State
  let isRebooting: Bool
  let runtimeProblem: String
  let isOwnDiskStalled: Bool
  let description: NodeDescription
  let imageSupport: [String: Bool]
  let missingPaths: Set<String>

  init(_ node: ClusterNode) {
    id = node.id
    roles = node.roles
    labels = node.labels
    availability = node.availability
    drainDeadline = node.drainDeadline
    state = node.state
    isRebooting = node.isRebooting
    runtimeProblem = node.runtimeProblem
    isOwnDiskStalled = node.isOwnDiskStalled
    description = node.description
    imageSupport = node.imageSupport
    missingPaths = node.missingPaths
  }
}

extension ClusterTask {
  /// The fields of a task that a rollout depends on.
  fileprivate var progress: [AnyHashable?] {
    [
      status.state, status.attempt, status.isUp, status.isStandby, status.health?.state, status.nextImage,
      status.isPostStartDone, status.postStartFailure,
    ]
  }

  /// The parts of the task's state that dependent services wait for.
  fileprivate var standing: [Bool] {
    [isMeantToRun, hasStarted, hasRun, status.state == .complete, status.follows(control), failsDependants]
  }
}
