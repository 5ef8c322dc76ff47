import AccessControl
package import ClusterModel
package import ClusterStore
package import Conditions
package import Consensus
import DataRules
package import Forecast
import GRPCCore
package import ManagerCore
import NIOConcurrencyHelpers
package import NodeMembership
package import Protection
import WarrenAPI
import WarrenProto

/// The manager's implementation of `warren.v1.WarrenAPI`. The handlers are in one file for each noun.
package struct ManagerAPI: Warren_V1_WarrenAPI.SimpleServiceProtocol {
  package struct Identity: Sendable {
    package var node: NodeID
    /// The `host:port` that other managers dial.
    package var raftAddress: String
    package var version: String

    package init(node: NodeID, raftAddress: String, version: String) {
      self.node = node
      self.raftAddress = raftAddress
      self.version = version
    }
  }

  let store: ClusterStore
  let log: any ReplicatedLog
  let identity: Identity
  /// This manager's current view of the Raft members.
  let overview: @Sendable () -> RaftOverview
  /// Returns a fresh overview by polling the other managers first. Used before changes that could lose the quorum.
  let rollCall: @Sendable () async -> RaftOverview
  /// The worker in this process; nil on a machine that is only a manager.
  let localNode: (any NodeOperations)?
  /// The workers that have a session with this manager.
  let workers: ConnectedWorkers
  /// Issues certificates and admits nodes; nil if this manager started without keys.
  let nodes: NodeAdmission?
  let common: CommonSettings?
  /// The in-memory progress of operations, shared with the code that runs them while this manager leads.
  let activity: OperationActivity
  /// Calls the volume operations of nodes. By default it reaches them through `localNode` and `workers`.
  package let copier: VolumeCopier
  /// The dependencies of backups; nil for a manager that has no data directory.
  package var backups: BackupContext?
  /// The dependencies for probing ports; nil for a manager that has no network.
  package var portProbing: PortProbing?
  package var alertSender: AlertSender?
  /// The dashboard's server; nil for a manager that cannot serve the dashboard.
  package var dashboard: (any DashboardServing)?
  /// The record of past events; nil for a manager that has no data directory.
  package var eventLog: EventLog?
  package var conditionReader: ConditionReader
  package var forecaster: Forecaster
  /// Whether the disk of this manager's log is full now.
  package var isDiskFull: @Sendable () -> Bool = { false }
  /// Serializes image prunes. Two concurrent prunes could each rely on a copy that the other one removes.
  let prunes = TurnQueue()

  package init(
    store: ClusterStore, log: any ReplicatedLog, overview: @escaping @Sendable () -> RaftOverview = { .alone },
    rollCall: @escaping @Sendable () async -> RaftOverview = { .alone }, identity: Identity,
    localNode: (any NodeOperations)?,
    workers: ConnectedWorkers = ConnectedWorkers(), nodes: NodeAdmission? = nil, common: CommonSettings? = nil,
    activity: OperationActivity = OperationActivity(), copier: VolumeCopier? = nil
  ) {
    self.store = store
    self.log = log
    self.identity = identity
    self.overview = overview
    self.rollCall = rollCall
    self.localNode = localNode
    self.workers = workers
    self.nodes = nodes
    self.common = common
    self.activity = activity
    self.copier = copier ?? VolumeCopier { ($0 == identity.node ? localNode : nil) ?? workers.operations(on: $0) }
    conditionReader = ConditionReader(store: store, overview: overview)
    forecaster = Forecaster(store: store, replicas: conditionReader.replicas)
  }

  /// Returns a view that includes every write acknowledged before this call, unless the caller allows stale reads.
  func currentView() async throws -> StoreView {
    if !ReadConsistency.mayBeStale { _ = try await log.readBarrier() }
    return store.view
  }

  /// Asks the nodes what data they have at these paths. Only the leader can reach them.
  /// - Parameter paths: nil skips the survey.
  func survey(_ paths: Set<String>?, dockerVolumes: [String]? = nil) async -> DataSurvey {
    guard let paths else { return DataSurvey() }
    let view = store.view
    // A deployer may ask only about its own paths, because the answers appear in errors and findings.
    let asked = AuthorizedCall.current?.deployer?.ownPaths(among: paths, in: view) ?? paths
    return await copier.survey(paths: asked, dockerVolumes: dockerVolumes, in: view)
  }

  func dataPlan(_ survey: DataSurvey, localNode: String = "") -> DataPlan {
    DataPlan(survey: survey, localNode: localNode.isEmpty ? nil : NodeID(localNode), now: store.now())
  }

  /// Returns an interface for calling the worker on `node`, which is either this process or has a session with it.
  /// - Parameter purpose: what the caller needs from the node, such as "the container of X". Used in the error message.
  package func operations(on node: NodeID, for purpose: String) throws(WarrenError) -> any NodeOperations {
    if node == identity.node, let localNode { return localNode }
    if let remote = workers.operations(on: node) { return remote }
    throw WarrenError(
      .unavailable, "node \(node) cannot be reached from \(identity.node); \(purpose) is there; ask on that node")
  }

  func canReach(_ node: NodeID) -> Bool { (try? operations(on: node, for: "")) != nil }

  /// The manager that the client connected to. For a forwarded call, that is the forwarding manager.
  var asked: NodeID {
    if case .forwarded(_, by: let manager) = AuthorizedCall.current?.caller { manager.node } else { identity.node }
  }
}

extension SerialIterator {
  convenience init(over source: Source) { self.init(source.makeAsyncIterator()) }

  /// Returns a sequence of `first`, which was read ahead, followed by the remaining elements. The sequence is empty if
  /// `first` is nil.
  func resumed(with first: Source.Element?) -> RPCAsyncSequence<Source.Element, any Error>
  where Source: SendableMetatype {
    let unread = NIOLockedValueBox(first)
    let hasEnded = first == nil
    return RPCAsyncSequence(
      wrapping: AsyncThrowingStream {
        if let element = unread.withLockedValue({ $0.take() }) { return element }
        return hasEnded ? nil : try await self.next()
      })
  }
}
