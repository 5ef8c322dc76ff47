import ClusterModel
import ClusterSecurity
import ClusterStore
import Crypto
import FoundationEssentials
import ManagerCore
import SwiftASN1
import X509

/// Issues certificates for private host names, signed by the cluster's `PrivateAuthority`. Users install that CA on
/// their devices, so name constraints (RFC 5280, 4.2.1.10) make it invalid for public names.
struct PrivateIssuer {
  private static let rootLifetime = Duration.seconds(20 * 365 * 86_400)
  /// A certificate's lifetime: long enough that managers can be off for months, and below Apple's limit of 825 days.
  private static let lifetime = Duration.seconds(365 * 86_400)
  private static let clockTolerance = Duration.seconds(86_400)

  private let key: P256.Signing.PrivateKey
  private let name: DistinguishedName
  private let now: Timestamp

  /// Creates the CA if needed. Reissues the root certificate, with the same key, if it does not permit all `names`.
  init(for names: [String], sealer: SecretSealer, now: Timestamp, in transaction: inout StoreTransaction) throws {
    guard var cluster = transaction.view.cluster else {
      throw WarrenError(.unavailable, "the cluster has no state yet")
    }
    let old = cluster.privateAuthority
    let keys = try sealer.keys()
    key = try old.map { try .init(rawRepresentation: keys.open($0.sealedKey, for: .privateAuthorityKey)) } ?? .init()
    name = try DistinguishedName { CommonName("Warren private names \(cluster.id)") }
    self.now = now
    let labels = Set(names.filter(Self.mustList) + (old?.singleLabels ?? [])).sorted()
    if labels == old?.singleLabels { return }
    let sealed =
      try old?.sealedKey
      ?? keys.shared(in: transaction.view).seal(Array(key.rawRepresentation), for: .privateAuthorityKey)
    cluster.privateAuthority = PrivateAuthority(certificate: try root(labels), sealedKey: sealed, singleLabels: labels)
    try transaction.put(cluster)
  }

  /// Whether the root's name constraints must list the name: true if it has no dot and is not a known private domain.
  static func mustList(_ name: String) -> Bool { !name.contains(".") && !HostName.privateDomains.contains(name) }

  func issue(for names: [String]) throws -> CertificateBundle {
    let leafKey = P256.Signing.PrivateKey()
    let extensions = try Certificate.Extensions {
      Critical(BasicConstraints.notCertificateAuthority)
      Critical(KeyUsage(digitalSignature: true))
      try ExtendedKeyUsage([.serverAuth])
      SubjectAlternativeNames(names.map { .dnsName($0) })
      AuthorityKeyIdentifier(keyIdentifier: SubjectKeyIdentifier(hash: .init(key.publicKey)).keyIdentifier)
    }
    let subject = try DistinguishedName { OrganizationName("Warren") }
    let leaf = try sign(subject, leafKey.publicKey, for: Self.lifetime, extensions)
    return try CertificateBundle(chain: Array(leaf.utf8), key: Array(leafKey.pemRepresentation.utf8))
  }

  private func root(_ labels: [String]) throws -> String {
    // A name such as `app` may also be a public top-level domain, so exclude its subdomains with `.app`. Python's
    // `cryptography` rejects the leading dot, but no other form excludes the subdomains and still permits `app`.
    let constraints = NameConstraints(
      permittedDNSDomains: HostName.privateDomains + labels, excludedDNSDomains: labels.map { ".\($0)" },
      excludedIPRanges: [8, 32].map { ASN1OctetString(contentBytes: ArraySlice(repeating: 0, count: $0)) })
    let extensions = try Certificate.Extensions {
      Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
      Critical(KeyUsage(keyCertSign: true))
      try ExtendedKeyUsage([.serverAuth])
      Critical(constraints)
      SubjectKeyIdentifier(hash: .init(key.publicKey))
    }
    return try sign(name, key.publicKey, for: Self.rootLifetime, extensions)
  }

  private func sign(
    _ subject: DistinguishedName, _ publicKey: P256.Signing.PublicKey, for lifetime: Duration,
    _ extensions: Certificate.Extensions
  ) throws -> String {
    func date(_ time: Timestamp) -> Date { Date(timeIntervalSince1970: (time - .epoch) / .seconds(1)) }
    let certificate = try Certificate(
      version: .v3, serialNumber: .init(), publicKey: .init(publicKey),
      notValidBefore: date(now + Self.clockTolerance * -1), notValidAfter: date(now + lifetime), issuer: name,
      subject: subject, signatureAlgorithm: .ecdsaWithSHA256, extensions: extensions, issuerPrivateKey: .init(key))
    return try certificate.serializeAsPEM().pemString + "\n"
  }
}
