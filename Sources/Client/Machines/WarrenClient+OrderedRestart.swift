package import ClusterModel
import CommandKit
package import GRPCCore
package import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Runs `upgrade` while the leader expects the node's daemon to restart.
  ///
  /// After a failure the restart order stays stored, which tells the next run that this upgrade is unfinished.
  package func withOrderedRestart<Value: Sendable>(
    of node: NodeID, _ options: CallOptions, upgrade: () async throws -> Value
  ) async throws -> Value {
    if try await !setUpgrading(true, node, options).hasRestartDeadline {
      Terminal.warn("managers before 0.5.0 do not wait for \(node); if it restarts slowly, its tasks are replaced")
    }
    // An upload or a locked package manager can delay the restart beyond the time limit of a single restart order.
    let renewal = Task {
      while true {
        // Renew the order periodically, so that it expires if this client dies. The interval must be shorter than the
        // 30 s after which `NodeConditions` reports the restart as overdue.
        try await Task.sleep(for: OrderedRestart.limit / 6)
        // The restart may interrupt this call.
        _ = try? await setUpgrading(true, node, options)
      }
    }
    defer { renewal.cancel() }
    let value = try await upgrade()
    renewal.cancel()
    _ = await renewal.result
    try await setUpgrading(false, node, options)
    return value
  }

  @discardableResult
  private func setUpgrading(
    _ isUpgrading: Bool, _ node: NodeID, _ options: CallOptions
  ) async throws -> Warren_V1_Node {
    let request = Warren_V1_UpdateNodeRequest.with {
      $0.id = node.rawValue
      $0.upgrading = isUpgrading
    }
    return try await call { try await $0.updateNode(request, options: options) }.node
  }
}
