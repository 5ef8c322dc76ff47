import ClusterModel
import Crypto

@testable import ClusterSecurity

extension AdminContext {
  /// Creates a context with a new key and certificate. In the product, the client makes the key and a manager signs.
  static func issue(
    name: String, by authority: CertificateAuthority, addresses: [String], now: Timestamp
  ) throws -> Self {
    let identity = try NodeIdentity(cluster: authority.cluster, node: NodeID(name), role: .admin)
    let key = P256.Signing.PrivateKey()
    let chain = try authority.issue(identity, for: key.publicKey, now: now, validity: defaultValidity)
    return try AdminContext(
      addresses: addresses, credentials: NodeCredentials(chain: chain, key: key, trust: authority.trust))
  }
}

extension CertificateAuthority {
  /// The authority without its old root, whose certificates and tokens are then no longer valid.
  func finishedRotation() throws -> Self { try Self(cluster: cluster, trust: TrustBundle(roots: [root]), key: key) }
}

extension SealingKeyring {
  /// Whether an older key sealed the box.
  func isOutdated(_ box: [UInt8]) -> Bool { !box.dropFirst().starts(with: keys[0].identifier) }
}
