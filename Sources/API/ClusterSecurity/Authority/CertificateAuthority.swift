package import ClusterModel
import Crypto
import FoundationEssentials
import SwiftASN1
import X509

/// A cluster's certificate authority (P-256, ECDSA with SHA-256): a root certificate and its key, held only by
/// managers.
package struct CertificateAuthority: Sendable, CustomStringConvertible {
  /// A root certificate is valid for 20 years, longer than any device lasts. A rotation can replace it earlier.
  static let rootValidity = Duration.seconds(20 * 365 * 86_400)
  /// How far certificates are backdated, so that machines whose clocks are behind accept them.
  package static let clockTolerance = Duration.seconds(600)

  package let cluster: ClusterID
  package let trust: TrustBundle
  let key: P256.Signing.PrivateKey
  /// The root certificate that signs new certificates. It is the first root in `trust`.
  let root: Certificate

  /// - Throws: `dataLoss` if the key does not belong to the first root.
  init(cluster: ClusterID, trust: TrustBundle, key: P256.Signing.PrivateKey) throws(WarrenError) {
    guard let root = trust.roots.first, root.publicKey == Certificate.PublicKey(key.publicKey) else {
      throw WarrenError(
        .dataLoss, "the authority's key is not that of its root certificate; restore a backup of the cluster")
    }
    self.cluster = cluster
    self.trust = trust
    self.key = key
    self.root = root
  }

  package static func create(cluster: ClusterID, now: Timestamp) throws -> CertificateAuthority {
    let key = P256.Signing.PrivateKey()
    let root = try makeRoot(cluster: cluster, key: key, now: now)
    return try CertificateAuthority(cluster: cluster, trust: TrustBundle(roots: [root]), key: key)
  }

  package var pin: AuthorityPin { AuthorityPin(root) }

  /// The description never includes the key.
  package var description: String { "authority \(pin) of cluster \(cluster)" }

  /// Creates a root certificate. It is valid from 1970, so it stays valid if this machine's clock is later set back.
  static func makeRoot(cluster: ClusterID, key: P256.Signing.PrivateKey, now: Timestamp) throws -> Certificate {
    // Each root of a cluster gets a distinct name, so that a certificate's issuer identifies its root.
    let number = Hexadecimal.text(SHA256.hash(data: key.publicKey.derRepresentation).prefix(4))
    let name = try DistinguishedName {
      CommonName("Warren CA \(number)")
      OrganizationName(cluster.rawValue)
    }
    return try certificate(
      of: name, Certificate.PublicKey(key.publicKey), signedBy: (name, key), from: .epoch, until: now + rootValidity,
      // A path length of 1 allows for the cross-signed certificate (a link) that a rotation adds below this root.
      extensions: authorityExtensions(of: key, below: 1))
  }

  static func authorityExtensions(
    of key: P256.Signing.PrivateKey, below pathLength: Int, signedBy issuer: P256.Signing.PrivateKey? = nil
  ) throws -> Certificate.Extensions {
    try Certificate.Extensions {
      Critical(BasicConstraints.isCertificateAuthority(maxPathLength: pathLength))
      Critical(KeyUsage(keyCertSign: true, cRLSign: true))
      SubjectKeyIdentifier(hash: Certificate.PublicKey(key.publicKey))
      if let issuer { identifier(of: issuer) }
    }
  }

  static func identifier(of key: P256.Signing.PrivateKey) -> AuthorityKeyIdentifier {
    AuthorityKeyIdentifier(
      keyIdentifier: SubjectKeyIdentifier(hash: Certificate.PublicKey(key.publicKey)).keyIdentifier)
  }

  static func certificate(
    of subject: DistinguishedName, _ publicKey: Certificate.PublicKey,
    signedBy issuer: (name: DistinguishedName, key: P256.Signing.PrivateKey),
    from start: Timestamp, until end: Timestamp, extensions: Certificate.Extensions
  ) throws -> Certificate {
    try Certificate(
      version: .v3, serialNumber: Certificate.SerialNumber(), publicKey: publicKey, notValidBefore: start.date,
      notValidAfter: end.date, issuer: issuer.name, subject: subject, signatureAlgorithm: .ecdsaWithSHA256,
      extensions: extensions,
      issuerPrivateKey: Certificate.PrivateKey(issuer.key))
  }
}
