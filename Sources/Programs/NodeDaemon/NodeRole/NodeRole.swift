import ClusterModel
import ClusterTLS
import Listeners
import Observability
import ServiceLifecycle
import Worker

/// The parts that differ between a manager's daemon and a worker's daemon. `Daemon` builds everything else.
protocol NodeRole: Sendable {
  var configuration: DaemonConfiguration { get }
  var cluster: ClusterID { get }
  var credentials: CurrentCredentials { get }
  /// Nil for a node that runs no containers.
  var bridge: BridgeClaim? { get }
  /// The node's Raft member number; 0 for a worker.
  var member: UInt64 { get }
  /// The `host:port` addresses of managers to try, in addition to the addresses in the worker's journal.
  var managerSeeds: [String] { get }
  /// The daemon's listeners that give up their default port when a task needs it.
  var yieldingListeners: [YieldingListener] { get }
  var dashboardProblem: String { get }

  /// Reserves disk space for the writes that the role must still make when the disk is full.
  func renewReserve() async throws
  /// Receives each result of `FaultWatch`, whether or not the cluster can store it.
  func note(_ faults: NodeFaults)
  /// The session that this node's agent uses.
  func session(over network: NetworkSession) -> any ManagerSession
  /// - Parameter worker: nil when the node runs no containers.
  func parts(worker: WorkerNode?, doubts: Doubts) throws -> RoleParts
}

/// The services of one role, in the order in which they start.
struct RoleParts {
  /// The services that start before the worker and stop after it.
  var foundation: [any Service] = []
  var checks: [SelfCheck] = []
  /// Returns the cluster's conditions. Nil on a worker.
  var conditions: (@Sendable () -> [Condition])?
  var standbys: @Sendable () -> [String: StandbyFigures] = { [:] }
  var certificateExpiries: (@Sendable () -> [String: Timestamp])?
  /// Nil when the node has no usable certificate.
  var renewal: CertificateRenewal?
  /// The services that start last and stop first.
  var serving: [any Service] = []
  /// Connects to a manager, to drain this node.
  var connect: StopOnSignal.Connect
}
