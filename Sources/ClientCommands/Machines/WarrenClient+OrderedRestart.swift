import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Runs `upgrade` while the leader expects the node's daemon to restart. Managers before 0.5.0 ignore the order.
  ///
  /// After a failure the order stays until it expires, and shows the next run that this node's upgrade is unfinished.
  func withOrderedRestart<Value: Sendable>(
    of node: NodeID, _ options: CallOptions, upgrade: () async throws -> Value
  ) async throws -> Value {
    try await setUpgrading(true, node, options)
    // An upload or a locked package manager can delay the restart for longer than one order lasts.
    let renewal = Task {
      while true {
        try await Task.sleep(for: OrderedRestart.limit / 6)
        // The restart may interrupt this call.
        try? await setUpgrading(true, node, options)
      }
    }
    defer { renewal.cancel() }
    let value = try await upgrade()
    renewal.cancel()
    _ = await renewal.result
    try await setUpgrading(false, node, options)
    return value
  }

  private func setUpgrading(_ isUpgrading: Bool, _ node: NodeID, _ options: CallOptions) async throws {
    let request = Warren_V1_UpdateNodeRequest.with {
      $0.id = node.rawValue
      $0.upgrading = isUpgrading
    }
    _ = try await call { try await $0.updateNode(request, options: options) }
  }
}
