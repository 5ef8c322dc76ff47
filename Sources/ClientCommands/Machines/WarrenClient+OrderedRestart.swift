import ClusterModel
import GRPCCore
import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Runs `upgrade` while the leader expects the node's daemon to restart. Managers before 0.5.0 ignore the order.
  ///
  /// Only the first call has to succeed: the restart may interrupt the later ones, and an order expires by itself.
  func withOrderedRestart<Value: Sendable>(
    of node: NodeID, _ options: CallOptions, upgrade: () async throws -> Value
  ) async throws -> Value {
    try await setUpgrading(true, node, options)
    // An upload or a locked package manager can delay the restart for longer than one order lasts.
    let renewal = Task {
      while true {
        try await Task.sleep(for: OrderedRestart.limit / 4)
        try? await setUpgrading(true, node, options)
      }
    }
    let result: Result<Value, any Error>
    do { result = .success(try await upgrade()) } catch { result = .failure(error) }
    renewal.cancel()
    _ = await renewal.result
    try? await setUpgrading(false, node, options)
    return try result.get()
  }

  private func setUpgrading(_ isUpgrading: Bool, _ node: NodeID, _ options: CallOptions) async throws {
    let request = Warren_V1_UpdateNodeRequest.with {
      $0.id = node.rawValue
      $0.upgrading = isUpgrading
    }
    _ = try await call { try await $0.updateNode(request, options: options) }
  }
}
