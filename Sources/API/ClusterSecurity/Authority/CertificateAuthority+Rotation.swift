package import ClusterModel
import Crypto
import X509

extension CertificateAuthority {
  /// Starts a rotation: the returned authority signs with a new key, and trusts both the new and the old root.
  ///
  /// Nodes get the new roots with their next certificate, which they request at once (`RenewalSchedule`). When every
  /// node has a new certificate, the leader ends the rotation.
  /// - Throws: `failedPrecondition` while a rotation is under way.
  package func rotated(now: Timestamp) throws -> CertificateAuthority {
    guard !trust.isRotating else {
      throw WarrenError(
        .failedPrecondition,
        "the authority of cluster \(cluster) is being replaced already; some nodes have no certificate of the new one yet; wait for them or remove them"
      )
    }
    let newKey = P256.Signing.PrivateKey()
    let newRoot = try Self.makeRoot(cluster: cluster, key: newKey, now: now)
    let link = try Self.certificate(
      of: newRoot.subject, newRoot.publicKey, signedBy: (root.subject, key), from: .epoch, until: root.expiresAt,
      extensions: Self.authorityExtensions(of: newKey, below: 0, signedBy: key))
    return try CertificateAuthority(
      cluster: cluster, trust: TrustBundle(roots: [newRoot, root], links: [link]), key: newKey)
  }

}
