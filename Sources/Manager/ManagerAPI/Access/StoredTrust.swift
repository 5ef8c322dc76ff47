import ClusterModel
package import ClusterSecurity
package import ClusterStore
import NIOConcurrencyHelpers

/// Whom the cluster's state says to believe now.
package final class StoredTrust: Sendable {
  private let store: ClusterStore
  /// What was read last, with what it was read from.
  private let parsed = NIOLockedValueBox<(record: AuthorityRecord, trust: TrustBundle)?>(nil)

  package init(_ store: ClusterStore) { self.store = store }

  /// Nil while the store has no authority, or one that cannot be read.
  package var trust: TrustBundle? {
    guard let record = store.view.cluster?.authority else { return nil }
    return parsed.withLockedValue { parsed in
      if let parsed, parsed.record == record { return parsed.trust }
      guard let trust = try? TrustBundle(record) else { return nil }
      parsed = (record, trust)
      return trust
    }
  }

  package var verifier: CertificateVerifier? {
    guard let cluster = store.view.cluster?.id, let trust else { return nil }
    return CertificateVerifier(cluster: cluster, roots: trust.roots)
  }

  /// Whether it was signed by an authority that is being replaced.
  func isOutdated(_ peer: VerifiedCertificate) -> Bool {
    trust.map { $0.isRotating && !$0.hasSigned(peer.certificate) } ?? false
  }

  package var standing: Standing { store.view.standing }

  /// Stores the key of a worker whose record is from a backup that is older than the key (`Standing`): from then on the
  /// node has this one only.
  /// - Throws: `unauthenticated` when it is another machine's node by now; what storing it throws.
  func keepKey(of peer: VerifiedCertificate) async throws {
    guard peer.identity.role == .worker,
      store.view.node(peer.identity.node)?.keys.contains(peer.keyFingerprint) == false
    else { return }
    try await store.update { transaction in
      do throws(CertificateRefusal) { try transaction.view.standing.check(peer, mayChangeRole: true) } catch {
        throw error.error
      }
      guard var node = transaction.view.node(peer.identity.node), !node.keys.contains(peer.keyFingerprint) else {
        return
      }
      (node.keys, node.keysSince) = ([peer.keyFingerprint], transaction.view.cluster?.restoration?.at)
      try transaction.put(node)
    }
  }
}
