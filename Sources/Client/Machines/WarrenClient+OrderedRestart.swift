package import ClusterModel
package import GRPCCore
package import WarrenAPI
import WarrenProto

extension WarrenClient {
  /// Tells the leader to expect a restart of the node's daemon, and runs `upgrade`.
  ///
  /// If `upgrade` fails, the announcement stays stored, so that the next run can see that the upgrade is unfinished.
  package func withOrderedRestart<Value: Sendable>(
    of node: NodeID, _ options: CallOptions, upgrade: () async throws -> Value
  ) async throws -> Value {
    try await setUpgrading(true, node, options)
    // Keep renewing the announcement: an upload or a locked package manager can delay the restart past its deadline.
    let renewal = Task {
      while true {
        // Frequent renewals, unlike one long deadline, let the announcement expire if this client dies. The interval
        // must be less than 30 s, after which `NodeConditions` reports the restart as overdue.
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
