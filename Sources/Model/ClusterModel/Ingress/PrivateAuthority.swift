/// The certificate authority that signs the ingress's certificates for private names. It is separate from the authority
/// that signs the nodes' certificates.
package struct PrivateAuthority: Hashable, Sendable {
  /// The value stored in place of an ACME server's URL for certificates that this authority signs.
  package static let server = "cluster"

  /// The root certificate in PEM.
  package var certificate: String
  package var sealedKey: [UInt8]
  /// The single-label host names (those without a domain) that the root certificate permits.
  package var singleLabels: [String]

  package init(certificate: String, sealedKey: [UInt8], singleLabels: [String]) {
    self.certificate = certificate
    self.sealedKey = sealedKey
    self.singleLabels = singleLabels
  }
}
