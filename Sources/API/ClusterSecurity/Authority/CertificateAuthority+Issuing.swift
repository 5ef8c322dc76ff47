package import ClusterModel
package import Crypto
import SwiftASN1
package import X509

extension CertificateAuthority {
  /// The lifetime of a node's certificate. The node renews it halfway through.
  package static let nodeValidity = Duration.seconds(90 * 86_400)

  /// Issues a certificate, and returns its TLS chain: the new certificate, any cross-signed roots, then the roots.
  ///
  /// The identity is the only URI among the subject alternative names (`NodeIdentity.uri`). A node also gets DNS names,
  /// for TLS libraries that require a host name. They derive from the node's name and role, not from its address.
  /// - Throws: `permissionDenied` for another cluster's identity.
  package func issue(
    _ identity: NodeIdentity, for publicKey: P256.Signing.PublicKey, now: Timestamp, validity: Duration = nodeValidity
  ) throws -> [Certificate] {
    guard identity.cluster == cluster else {
      throw WarrenError(
        .permissionDenied, "cluster \(cluster) issues no certificate for cluster \(identity.cluster); ask that one")
    }
    let subject = try DistinguishedName {
      CommonName(identity.node.rawValue)
      OrganizationalUnitName(identity.role.rawValue)
      OrganizationName(cluster.rawValue)
    }
    var names = [GeneralName.uniformResourceIdentifier(identity.uri)]
    var usages = [ExtendedKeyUsage.Usage.clientAuth]
    if identity.role.isNode {
      names += identity.serverNames.map { .dnsName($0) }
      usages.append(.serverAuth)
    }
    let leaf = try Self.certificate(
      of: subject, Certificate.PublicKey(publicKey), signedBy: (root.subject, key),
      from: now + (.zero - Self.clockTolerance), until: now + validity,
      extensions: Certificate.Extensions {
        Critical(BasicConstraints.notCertificateAuthority)
        Critical(KeyUsage(digitalSignature: true))
        try ExtendedKeyUsage(usages)
        SubjectKeyIdentifier(hash: Certificate.PublicKey(publicKey))
        Self.identifier(of: key)
        SubjectAlternativeNames(names)
      })
    return [leaf] + trust.attachments
  }
}
