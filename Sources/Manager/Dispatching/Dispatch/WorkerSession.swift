import ClusterModel
import ClusterStore
import DataRules
import Ingress
import ManagerCore
import Orchestration
import Protection
import Raft

/// The stream of assignments to one worker. It remembers what was sent, so that later messages carry only changes.
struct WorkerSession {
  typealias Stream = AsyncThrowingStream<Assignment, any Error>

  /// The most assignments that a worker may leave unread before its session is ended. The worker then opens a new
  /// session, which starts from the complete state.
  static let unreadLimit = 1024

  /// Unique among the sessions of this manager.
  let number: UInt64
  let continuation: Stream.Continuation
  /// Returns how long the worker has been silent.
  let silence: @Sendable () -> Duration
  /// The log index up to which the worker has been sent all changes.
  var toldUntil: LogIndex = 0
  /// Whether the complete state is still to be sent. It will include all changes until then.
  var awaitsState = false
  /// Decrypts a secret value. Returns nil on failure; the value is tried again with the node's next change.
  let openSecret: @Sendable (SecretValue.ID, StoreView) -> NodeSecret?
  /// The secrets that the worker has been sent.
  var granted: [SecretValue.ID: NodeState.SecretGrant] = [:]

  /// The networks whose records the worker has been sent.
  var networks: Set<String> = []
  /// The networks that the node has left, with the log index at which that was noticed. The store watch may lag behind
  /// that index, so removals of these networks' records are still sent until the watch catches up.
  var leftNetworks: [String: LogIndex] = [:]
  var hasCatalog = false
  var age: Stopwatch?
  /// The set of proxy-to-service networks that was used to compute the network records sent so far.
  var reach = IngressReach()
  var sentIngress: Set<IngressRecord> = []
  /// Decrypts the credentials in the plans and ingress records that are sent.
  var sealer = SecretSealer.unavailable
  var sentPlans: [BackupPlan] = []
  var sentStandbys: [StandbyPlan] = []

  mutating func sendAll(_ view: StoreView, of node: NodeID) {
    awaitsState = false
    toldUntil = view.index
    granted = [:]
    let state = NodeState(of: node, in: view)
    var assignment = Assignment.complete(state.tasks, secrets: grant(state.secrets, view).updated)
    let ingress = IngressProjection(view, sealer: sealer)
    reach = ingress.reach
    assignment.ingress.updated = ingress.records(of: node, in: view)
    sentIngress = Set(assignment.ingress.updated)
    networks = NetworkProjection.networks(of: view.tasks(onNode: node), reach: reach)
    assignment.network.updated = NetworkProjection.records(visibleIn: networks, reach: reach, in: view)
    hasCatalog = CatalogProjection.needsCatalog(view.tasks(onNode: node))
    if hasCatalog { assignment.catalog.updated = CatalogProjection.catalogRecords(in: view) }
    sentPlans = BackupPlans.backupPlans(of: node, sealer: sealer, in: view)
    assignment.backups.updated = sentPlans
    sentStandbys = StandbyPlanner.standbyPlans(of: node, sealer: sealer, sent: sentStandbys, in: view)
    assignment.standbys.updated = sentStandbys
    send(assignment)
  }

  /// Sends the changes up to the log index `index`.
  /// - Parameters:
  ///   - changes: nil when none of the node's own tasks or secrets changed.
  ///   - view: the store at `index` or later.
  /// - Returns: whether the worker was sent anything.
  @discardableResult
  mutating func send(
    _ changes: NodeChanges?, shared: NetworkChanges, catalog: Changes<CatalogRecord>, until index: LogIndex,
    of node: NodeID, in view: StoreView
  ) -> Bool {
    if awaitsState { return false }
    let own = changes == nil ? [] : view.tasks(onNode: node)
    // When a node starts or stops needing the catalog, its complete state is sent again.
    if changes != nil, hasCatalog != CatalogProjection.needsCatalog(own) {
      sendAll(view, of: node)
      return true
    }
    toldUntil = max(toldUntil, index)
    var assignment = Assignment()
    assignment.network = shared.filter(for: networks, left: Set(leftNetworks.keys), reach: reach)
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
      join(NetworkProjection.networks(of: own, reach: reach), view, adding: &assignment.network)
    }
    leftNetworks = leftNetworks.filter { $0.value > index }
    if assignment == Assignment() { return false }
    send(assignment)
    return true
  }

  mutating func sendStandbyPlans(_ view: StoreView, of node: NodeID) {
    if awaitsState { return }
    let plans = StandbyPlanner.standbyPlans(of: node, sealer: sealer, sent: sentStandbys, in: view)
    if plans == sentStandbys { return }
    var assignment = Assignment()
    assignment.standbys = Changes(from: sentStandbys, to: plans)
    sentStandbys = plans
    send(assignment)
  }

  mutating func sendBackupPlans(_ view: StoreView, of node: NodeID) {
    if awaitsState { return }
    let plans = BackupPlans.backupPlans(of: node, sealer: sealer, in: view)
    if plans == sentPlans { return }
    var assignment = Assignment()
    assignment.backups = Changes(from: sentPlans, to: plans)
    sentPlans = plans
    send(assignment)
  }

  /// Sends the changed ingress records. If the proxy must now reach different services, sends the complete state.
  /// - Returns: whether it sent the complete state.
  mutating func sendIngress(_ ingress: IngressProjection, of node: NodeID, in view: StoreView) -> Bool {
    if awaitsState { return false }
    guard ingress.reach == reach else {
      sendAll(view, of: node)
      return true
    }
    let records = ingress.records(of: node, in: view)
    if records.isEmpty, sentIngress.isEmpty { return false }
    var assignment = Assignment()
    assignment.ingress = Changes(from: sentIngress, to: records)
    sentIngress = Set(records)
    if !assignment.ingress.isEmpty { send(assignment) }
    return false
  }

  /// Adds to `changes` the records of newly joined networks, and removals for the networks that the node has left.
  private mutating func join(_ new: Set<String>, _ view: StoreView, adding changes: inout Changes<NetworkRecord>) {
    let old = networks
    if old == new { return }
    networks = new
    for name in old.subtracting(new) { leftNetworks[name] = view.index }
    let differing = NetworkProjection.records(of: old.symmetricDifference(new), reach: reach, in: view).filter {
      $0.isVisible(in: old) != $0.isVisible(in: new)
    }
    // Drop updates to records that are no longer visible. A worker applies removals first, and would add them back.
    changes.updated = changes.updated.filter { $0.isVisible(in: new) } + differing.filter { $0.isVisible(in: new) }
    changes.removed += differing.filter { !$0.isVisible(in: new) }.map(\.id)
  }

  /// Records `wanted` as the worker's secrets, and returns how they differ from the secrets sent earlier.
  private mutating func grant(_ wanted: [SecretValue.ID: NodeState.SecretGrant], _ view: StoreView) -> Changes<
    NodeSecret
  > {
    let removed = granted.keys.filter { wanted[$0] == nil }.sorted()
    let updated = wanted.keys.filter { granted[$0] != wanted[$0] }.sorted().compactMap { openSecret($0, view) }
    for id in removed + updated.map(\.id) { granted[id] = wanted[id] }
    return Changes(updated: updated, removed: removed)
  }

  /// Tells the worker to clean up a task that no longer exists.
  func sendRemoval(of tasks: [TaskID]) { if !awaitsState { send(.change(updated: [], removed: tasks)) } }

  private func send(_ assignment: Assignment) {
    if case .dropped = continuation.yield(assignment) {
      end(
        WarrenError(.resourceExhausted, "The worker left \(Self.unreadLimit) assignments unread. Open a new session."))
    }
  }

  func end(_ error: WarrenError) { continuation.finish(throwing: error) }
}

/// The changes to one node's tasks within a batch of store events.
struct NodeChanges {
  private(set) var updated: [TaskID: ClusterTask] = [:]
  private(set) var removed: Set<TaskID> = []

  /// Records a task's change if its worker needs to know of it. The task is not resent if only its status changed,
  /// since that usually comes from the worker's own report.
  static func note(old: ClusterTask?, new: ClusterTask?, in changes: inout [NodeID: NodeChanges]) {
    let was = old.flatMap { $0.isPlaced ? $0 : nil }
    if let new, new.isPlaced, let node = new.nodeID {
      // Recompute the node's state, because a task that has ended no longer needs its secrets and networks.
      if new.status.state.isTerminal, changes[node] == nil { changes[node] = NodeChanges() }
      if let was, was.desiredState == new.desiredState, was.revision == new.revision, was.spec == new.spec,
        was.isStandby == new.isStandby, was.startsAfterHealthy == new.startsAfterHealthy,
        was.startsAfter == new.startsAfter, was.address == new.address, was.sealedVolumes == new.sealedVolumes,
        was.paths == new.paths, was.awaitsVerification == new.awaitsVerification, was.nextImage == new.nextImage,
        was.control == new.control, was.isScript == new.isScript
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
