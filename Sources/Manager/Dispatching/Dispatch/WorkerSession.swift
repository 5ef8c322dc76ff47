import ClusterModel
import ClusterStore
import DataRules
import Ingress
import ManagerCore
import Orchestration
import Protection
import Raft

/// A worker's open stream of assignments.
struct WorkerSession {
  typealias Stream = AsyncThrowingStream<Assignment, any Error>

  /// Messages a worker may leave unread before its session is ended; it opens another then and starts from the complete
  /// set.
  static let unreadLimit = 1024

  /// Unique among the sessions of this manager.
  let number: UInt64
  let continuation: Stream.Continuation
  /// How long nothing has been heard of the worker.
  let silence: @Sendable () -> Duration
  /// Everything up to here has been told.
  var toldUntil: LogIndex = 0
  /// Nil when the value cannot be opened. It is tried again with the node's next change.
  let openSecret: @Sendable (SecretValue.ID, StoreView) -> NodeSecret?
  /// The secrets that the worker has been sent.
  var granted: [SecretValue.ID: NodeState.SecretGrant] = [:]

  /// The networks whose records the worker has been sent; nil for a version that knows none.
  var networks: Set<String>?
  /// Networks that the node has left, each with the index of the view that showed it. That view may be ahead of the
  /// events, and then lacks records whose removal the worker has yet to be sent.
  var leftNetworks: [String: LogIndex] = [:]
  var hasCatalog = false
  var age: Stopwatch?
  /// What the network records that the worker has been sent were made with.
  var reach = IngressReach()
  var sentIngress: Set<IngressRecord> = []
  /// Opens the credentials in backup plans.
  var sealer = SecretSealer.unavailable
  var sentPlans: [BackupPlan] = []
  var sentStandbys: [StandbyPlan] = []

  mutating func sendAll(_ view: StoreView, of node: NodeID) {
    toldUntil = view.index
    granted = [:]
    let state = NodeState(of: node, in: view)
    let tasks = readable(state.tasks, by: node, in: view)
    var assignment = Assignment.complete(tasks, secrets: grant(state.secrets, view).updated)
    let ingress = IngressProjection(view, sealer: sealer)
    reach = ingress.reach
    assignment.ingress.updated = ingress.records(of: node, in: view)
    sentIngress = Set(assignment.ingress.updated)
    let hasNetworks = (view.node(node)?.description.featureLevel ?? .base) >= .networks
    networks = hasNetworks ? NetworkProjection.networks(of: node, reach: reach, in: view) : nil
    if let networks {
      assignment.network.updated = NetworkProjection.networkRecords(reach: reach, in: view).filter {
        $0.isVisible(in: networks)
      }
    }
    hasCatalog = CatalogProjection.needsCatalog(node, in: view)
    if hasCatalog { assignment.catalog.updated = CatalogProjection.catalogRecords(in: view) }
    sentPlans = BackupPlans.backupPlans(of: node, sealer: sealer, in: view)
    assignment.backups.updated = sentPlans
    sentStandbys = StandbyPlanner.standbyPlans(of: node, sealer: sealer, sent: sentStandbys, in: view)
    assignment.standbys.updated = sentStandbys
    send(assignment)
  }

  /// - Parameters:
  ///   - changes: nil when nothing of the node's own changed.
  ///   - view: at `index` or later.
  mutating func send(
    _ changes: NodeChanges?, shared: [NetworkChange], catalog: Changes<CatalogRecord>, until index: LogIndex,
    of node: NodeID, in view: StoreView
  ) {
    // A node gets and loses the catalog as a whole, with the rest of its state.
    if changes != nil, hasCatalog != CatalogProjection.needsCatalog(node, in: view) { return sendAll(view, of: node) }
    toldUntil = max(toldUntil, index)
    var assignment = Assignment()
    if let networks {
      assignment.network = NetworkChange.filter(shared, for: networks, left: Set(leftNetworks.keys), reach: reach)
    }
    if hasCatalog { assignment.catalog = catalog }
    if let changes {
      assignment.tasks = Changes(
        updated: changes.updated.values.sorted { $0.id < $1.id }, removed: changes.removed.sorted())
      for (index, task) in assignment.tasks.updated.enumerated() {
        assignment.tasks.updated[index].lingers = CatalogProjection.lingers(task, reach: reach, in: view)
      }
      let hasCredentials = changes.updated.values.contains { !$0.sealedVolumes.isEmpty }
      if !view.secrets.isEmpty || !granted.isEmpty || hasCredentials {
        assignment.secrets = grant(NodeState(of: node, in: view).secrets, view)
      }
      assignment.tasks.updated = readable(assignment.tasks.updated, by: node, in: view)
      join(NetworkProjection.networks(of: node, reach: reach, in: view), view, adding: &assignment.network)
    }
    leftNetworks = leftNetworks.filter { $0.value > index }
    if assignment != Assignment() { send(assignment) }
  }

  /// Sends the standby plans that have changed.
  mutating func sendStandbyPlans(_ view: StoreView, of node: NodeID) {
    let plans = StandbyPlanner.standbyPlans(of: node, sealer: sealer, sent: sentStandbys, in: view)
    if plans == sentStandbys { return }
    var assignment = Assignment()
    assignment.standbys = Changes(from: sentStandbys, to: plans)
    sentStandbys = plans
    send(assignment)
  }

  /// Sends the backup plans that have changed.
  mutating func sendBackupPlans(_ view: StoreView, of node: NodeID) {
    let plans = BackupPlans.backupPlans(of: node, sealer: sealer, in: view)
    if plans == sentPlans { return }
    var assignment = Assignment()
    assignment.backups = Changes(from: sentPlans, to: plans)
    sentPlans = plans
    send(assignment)
  }

  /// Sends the ingress records that have changed, or everything if the proxy's reach has.
  /// - Returns: whether it sent everything.
  mutating func sendIngress(_ ingress: IngressProjection, of node: NodeID, in view: StoreView) -> Bool {
    guard ingress.reach == reach else {
      sendAll(view, of: node)
      return true
    }
    let records = ingress.records(of: node, in: view)
    var assignment = Assignment()
    assignment.ingress = Changes(from: sentIngress, to: records)
    sentIngress = Set(records)
    if !assignment.ingress.isEmpty { send(assignment) }
    return false
  }

  /// Adds the records of the networks that the node has joined, and removes those of the ones that it has left.
  private mutating func join(_ new: Set<String>, _ view: StoreView, adding changes: inout Changes<NetworkRecord>) {
    guard let old = networks, old != new else { return }
    networks = new
    for name in old.subtracting(new) { leftNetworks[name] = view.index }
    let differing = NetworkProjection.networkRecords(reach: reach, in: view).filter {
      $0.isVisible(in: old) != $0.isVisible(in: new)
    }
    // A worker applies removals first.
    changes.updated = changes.updated.filter { $0.isVisible(in: new) } + differing.filter { $0.isVisible(in: new) }
    changes.removed += differing.filter { !$0.isVisible(in: new) }.map(\.id)
  }

  /// Records that the worker is to have these secrets, and returns the difference to what it has.
  private mutating func grant(_ wanted: [SecretValue.ID: NodeState.SecretGrant], _ view: StoreView) -> Changes<
    NodeSecret
  > {
    let removed = granted.keys.filter { wanted[$0] == nil }.sorted()
    let updated = wanted.keys.filter { granted[$0] != wanted[$0] }.sorted().compactMap { openSecret($0, view) }
    for id in removed + updated.map(\.id) { granted[id] = wanted[id] }
    return Changes(updated: updated, removed: removed)
  }

  /// Tells the worker to clean up a task that no longer exists.
  func sendRemoval(of tasks: [TaskID]) { send(.change(updated: [], removed: tasks)) }

  private func send(_ assignment: Assignment) {
    if case .dropped = continuation.yield(assignment) {
      end(
        WarrenError(.resourceExhausted, "The worker left \(Self.unreadLimit) assignments unread. Open a new session."))
    }
  }

  func end(_ error: WarrenError) { continuation.finish(throwing: error) }
}

/// What one node's worker has to be told after a stretch of the log.
struct NodeChanges {
  private(set) var updated: [TaskID: ClusterTask] = [:]
  private(set) var removed: Set<TaskID> = []

  /// Notes one task's change as far as it matters to its worker: the worker's own reports coming back do not.
  static func note(old: ClusterTask?, new: ClusterTask?, in changes: inout [NodeID: NodeChanges]) {
    let was = old.flatMap { $0.isPlaced ? $0 : nil }
    if let new, new.isPlaced, let node = new.nodeID {
      // A task that has ended no longer needs its secrets and networks.
      if new.status.state.isTerminal, changes[node] == nil { changes[node] = NodeChanges() }
      if let was, was.desiredState == new.desiredState, was.revision == new.revision, was.spec == new.spec,
        was.isStandby == new.isStandby,
        was.startsAfter == new.startsAfter, was.address == new.address, was.sealedVolumes == new.sealedVolumes,
        was.paths == new.paths, was.awaitsVerification == new.awaitsVerification, was.nextImage == new.nextImage,
        was.control == new.control
      {
        return
      }
      changes[node, default: NodeChanges()].updated[new.id] = new
    } else if let was, let node = was.nodeID {
      changes[node, default: NodeChanges()].updated[was.id] = nil
      changes[node, default: NodeChanges()].removed.insert(was.id)
    }
  }
}

extension Changes where Object.ID: Comparable {
  fileprivate init(from old: some Collection<Object>, to new: [Object]) {
    let removed = Set(old.map(\.id)).subtracting(new.map(\.id))
    self.init(updated: new.filter { !old.contains($0) }, removed: removed.sorted())
  }
}
