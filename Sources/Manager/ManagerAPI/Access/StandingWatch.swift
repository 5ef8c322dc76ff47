import ClusterModel
import ClusterSecurity
package import ClusterStore
package import ClusterTLS
package import RaftTransport
import ServiceLifecycle

/// Watches the store, and closes the connections of peers that are no longer trusted. A peer loses trust if its node
/// was removed or has rejoined, if its certificate was revoked, or if the CA that signed it was replaced.
package struct StandingWatch: Service {
  private let store: ClusterStore
  private let gate: ConnectionGate
  private let transport: NetworkTransport?
  private let trust: StoredTrust

  /// - Parameters:
  ///   - gate: holds the API's connections.
  ///   - transport: holds the Raft connections to the other managers.
  package init(store: ClusterStore, gate: ConnectionGate, transport: NetworkTransport?) {
    self.store = store
    self.gate = gate
    self.transport = transport
    trust = StoredTrust(store)
  }

  package func run() async throws {
    await cancelWhenGracefulShutdown {
      await store.follow(.matching { $0.isAboutStanding }) { _ in
        cutTheGone()
        transport?.cutUntrusted()
        await gate.cutUntrusted()
      }
    }
  }

  private func cutTheGone() {
    let standing = trust.standing
    gate.cut { peer in
      // A node whose role has changed keeps its connection, which it needs to request a certificate for the new role.
      do throws(CertificateRefusal) { try standing.check(peer, mayChangeRole: true) } catch { return true }
      return false
    }
  }
}

extension StoreChange {
  fileprivate var isAboutStanding: Bool {
    switch self {
    case .cluster(let old, let new): old?.revoked != new?.revoked || old?.authority != new?.authority
    case .node(let old, let new): old?.keys != new?.keys
    default: false
    }
  }
}
