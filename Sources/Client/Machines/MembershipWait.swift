import ClientKit
import ClusterModel
import SwiftProtobuf
package import WarrenAPI
import WarrenProto

/// Waits until what was decided about a node is so. The manager that is asked may be the one that goes, and falls
/// silent.
package struct MembershipWait {
  let client: WarrenClient
  var patience = Duration.seconds(30)

  package init(client: WarrenClient, patience: Duration = .seconds(30)) {
    self.client = client
    self.patience = patience
  }

  /// Between questions: there is no stream of nodes or members that could be followed, and whoever is asked may go.
  private static let interval = Duration.milliseconds(200)

  /// False when nobody who could tell answers in time.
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

  /// Whether its daemon has started again after a change of role.
  package func hasRestarted(_ node: String) async throws -> Bool {
    try await holds {
      let now = try await client.node(node)
      return !now.restartsForRole && now.state == .ready
    }
  }

  package func isReady(_ node: String) async throws -> Bool {
    try await holds { try await client.node(node).statusWord == "ready" }
  }

  /// - Throws: if the node has declined, or was demoted meanwhile.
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
