import ClientKit
import ClusterModel
import SwiftProtobuf
package import WarrenAPI
import WarrenProto

/// Waits until a change of a node's membership has taken effect. The connected manager may itself be the one leaving.
package struct MembershipWait {
  let client: WarrenClient
  var patience = Duration.seconds(30)

  package init(client: WarrenClient, patience: Duration = .seconds(30)) {
    self.client = client
    self.patience = patience
  }

  /// The polling interval. No stream reports nodes or members, and the connected manager may leave at any time.
  private static let interval = Duration.milliseconds(200)

  /// Whether the node has left the cluster. False if no manager confirms that in time.
  package func isGone(_ node: String) async throws -> Bool {
    try await holds {
      do {
        _ = try await client.node(node)
        return false
      } catch let error as WarrenError where error.code == .notFound {
        return true
      }
    }
  }

  package func isWorker(_ node: String) async throws -> Bool {
    try await holds { try await client.node(node).memberID == 0 }
  }

  /// Whether the node's daemon has restarted after a change of role.
  package func hasRestarted(_ node: String) async throws -> Bool {
    try await holds {
      let now = try await client.node(node)
      return !now.restartsForRole && now.state == .ready
    }
  }

  package func isReady(_ node: String) async throws -> Bool {
    try await holds { try await client.node(node).statusWord == "ready" }
  }

  /// Whether the node becomes a voter in time. Throws if it has declined the promotion, or was demoted meanwhile.
  package func votes(_ node: String) async throws -> Bool {
    try await holds {
      guard try await client.node(node).roles.contains(.manager) else {
        throw WarrenError(
          .failedPrecondition,
          "node \(node) cannot start as a manager, and stays a worker; 'journalctl -u warren' there says why "
            + "(node.not-promoted)")
      }
      return try await client.call { try await $0.getClusterInfo(.init()) }.servers
        .contains { $0.id == node && $0.suffrage == .voter }
    }
  }

  private func holds(_ condition: () async throws -> Bool) async throws -> Bool {
    let end = ContinuousClock.now + patience
    while ContinuousClock.now < end {
      do { if try await condition() { return true } } catch let error as WarrenError
        where [.unavailable, .deadlineExceeded].contains(error.code)
      {
        if client.hasLostItsManager { return false }
      }
      try await Task.sleep(for: Self.interval)
    }
    return false
  }
}
