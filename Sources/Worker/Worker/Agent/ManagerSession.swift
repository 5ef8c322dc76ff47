package import ClusterModel

/// The worker's interface to a manager, which may be in the same process or across the network.
package protocol ManagerSession: Sendable {
  /// Registers the node and opens its stream of assignments. The first assignment is the complete state. The stream
  /// ends, or throws, when the session does.
  func open(_ node: ClusterNode) async throws -> AsyncThrowingStream<Assignment, any Error>
  /// Reports a change to the node itself during the session.
  func update(_ node: ClusterNode) async throws
  func report(_ node: NodeID, _ updates: [TaskStatusUpdate]) async throws
  func report(_ node: NodeID, backups: [BackupRecord]) async throws
  /// Returns the leader's answers, in the order of the requests.
  func askForLeases(_ node: NodeID, _ requests: [LeaseRequest]) async throws -> [LeaseAnswer]
}
