import ClusterModel
import ClusterStore

/// What an operation works with during one leadership.
struct OperationContext: Sendable {
  let store: ClusterStore
  let term: UInt64
  let nodes: VolumeCopier
  let activity: OperationActivity
  var clock: any Clock<Duration> = .continuous
  var sealer = SecretSealer.unavailable

  /// For what no watch reports: sessions of nodes, and readers of exports.
  static let pollInterval = Duration.milliseconds(100)

  /// A deposed leader's writes are refused.
  func update<Result: Sendable>(_ body: (inout StoreTransaction) throws -> Result) async throws -> Result {
    try await store.update(in: term, body)
  }

  func pause() async throws { try await clock.sleep(for: Self.pollInterval) }

  /// Whether the node has no session, but is not yet known to be down. After a change of leader that is every node.
  func isReconnecting(_ node: NodeID) -> Bool { !nodes.isConnected(node) && store.view.node(node)?.state == .ready }
}
