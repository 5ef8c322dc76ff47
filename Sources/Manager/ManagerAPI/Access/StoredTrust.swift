import ClusterModel
package import ClusterSecurity
package import ClusterStore
import NIOConcurrencyHelpers

/// Reads from the store which CAs are trusted, and whether a peer's certificate is still accepted.
package final class StoredTrust: Sendable {
  private let store: ClusterStore
  /// A cache of the last parsed authority record.
  private let parsed = NIOLockedValueBox<(record: AuthorityRecord, trust: TrustBundle)?>(nil)

  package init(_ store: ClusterStore) { self.store = store }

  /// The trusted root certificates; nil if the store has no CA, or its record cannot be parsed.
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

  /// Whether the peer's certificate was signed by an authority that is being replaced.
  func isOutdated(_ peer: VerifiedCertificate) -> Bool {
    trust.map { $0.isRotating && !$0.hasSigned(peer.certificate) } ?? false
  }

  package var standing: Standing { store.view.standing }

  /// Stores a worker's key if the cluster was restored from a backup that predates that key (see `Standing`). From then
  /// on, only this key can authenticate as that node.
  /// - Throws: `unauthenticated` if another machine has claimed the node meanwhile, or the error of the write.
  func keepKey(of peer: VerifiedCertificate) async throws {
    guard peer.identity.role == .worker,
      store.view.node(peer.identity.node)?.keys.contains(peer.keyFingerprint) == false
    else { return }
    try await store.updateBeforeMigration { transaction in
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
