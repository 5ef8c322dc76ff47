package import ClusterModel
import Crypto

extension CertificateAuthority {
  /// The authority as the replicated store keeps it, with the private key sealed.
  package func record(sealedWith keys: SealingKeyring) throws -> AuthorityRecord {
    AuthorityRecord(
      roots: try trust.roots.map { try $0.der }, links: try trust.links.map { try $0.der },
      sealedKey: try keys.seal(Array(key.rawRepresentation), for: .authorityKey(of: cluster)))
  }

  /// - Throws: the errors of `SealingKeyring.open`; `dataLoss` if the record is not a valid authority.
  package init(_ record: AuthorityRecord, cluster: ClusterID, sealedWith keys: SealingKeyring) throws(WarrenError) {
    let trust = try TrustBundle(record)
    let raw = try keys.open(record.sealedKey, for: .authorityKey(of: cluster))
    let key: P256.Signing.PrivateKey
    do { key = try P256.Signing.PrivateKey(rawRepresentation: raw) } catch {
      // The underlying error is omitted, because its text might reveal the key.
      throw WarrenError(.dataLoss, "the authority's sealed key is not valid; restore a backup of the cluster")
    }
    try self.init(cluster: cluster, trust: trust, key: key)
  }
}

extension TrustBundle {
  package init(_ record: AuthorityRecord) throws(WarrenError) {
    try self.init(rootsDER: record.roots, linksDER: record.links)
  }
}
