import ClusterModel
import ClusterSecurity
import ClusterTLS
import Logging
import Worker

extension WorkerNode {
  /// Creates a `WorkerNode` that only removes containers. It needs no daemon and no connection to a manager.
  static func offline(
    _ configuration: DaemonConfiguration, _ credentials: NodeCredentials, bridge: BridgeClaim?,
    journal: Worker.Journal, logger: Logger
  ) async throws -> WorkerNode {
    let unused = NetworkSession(
      seeds: [], journal: journal, logger: logger, refused: {},
      dial: ManagerConnections(credentials: CurrentCredentials(credentials)).dial)
    return try await WorkerNode(
      configuration, of: credentials.identity.cluster, bridge: bridge, keys: [], journal: journal, session: NoManager(),
      remote: unused, logger: logger)
  }
}

private struct NoManager: ManagerSession {
  func open(_ node: ClusterNode) async throws -> AsyncThrowingStream<Assignment, any Error> {
    AsyncThrowingStream { _ in }
  }
  func update(_ node: ClusterNode) async throws {}
  func report(_ node: NodeID, backups: [BackupRecord]) async throws {}
  func askForLeases(_ node: NodeID, _ requests: [LeaseRequest]) async throws -> [LeaseAnswer] { [] }
  func report(_ node: NodeID, _ updates: [TaskStatusUpdate]) async throws {}
}
