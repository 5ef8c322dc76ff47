/// The TLS settings for one server, from hosts.toml or a certificate directory.
package struct RegistryTLS: Hashable, Sendable {
  package struct ClientCertificate: Hashable, Sendable {
    package var certificate: String
    package var key: String
  }

  /// PEM files of certificate authorities to trust in addition to those of the system.
  package var authorities: [String] = []
  package var clients: [ClientCertificate] = []
  package var skipsVerification = false

  package init() {}
}
