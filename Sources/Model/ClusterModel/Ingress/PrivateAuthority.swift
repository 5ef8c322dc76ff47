/// Signs the ingress's certificates for private names. It has nothing to do with the authority of the nodes.
package struct PrivateAuthority: Hashable, Sendable {
  /// In place of an ACME server's URL.
  package static let server = "cluster"

  /// PEM.
  package var certificate: String
  package var sealedKey: [UInt8]
  /// The names without a domain that the certificate permits.
  package var singleLabels: [String]

  package init(certificate: String, sealedKey: [UInt8], singleLabels: [String]) {
    self.certificate = certificate
    self.sealedKey = sealedKey
    self.singleLabels = singleLabels
  }
}
