import ClusterModel
package import NIOSSL
package import RegistryHosts

extension RegistryTLS {
  /// The TLS configuration; nil when the defaults apply.
  /// - Throws: `WarrenError` naming the file that cannot be read.
  package func configuration() throws -> TLSConfiguration? {
    guard self != RegistryTLS() else { return nil }
    var configuration = TLSConfiguration.closingQuickly
    if skipsVerification { configuration.certificateVerification = .none }
    configuration.additionalTrustRoots = try authorities.map { path in
      .certificates(try reading(path) { try NIOSSLCertificate.fromPEMFile(path) })
    }
    if let client = clients.first {
      configuration.certificateChain = try reading(client.certificate) {
        try NIOSSLCertificate.fromPEMFile(client.certificate)
      }.map {
        .certificate($0)
      }
      configuration.privateKey = .privateKey(
        try reading(client.key) { try NIOSSLPrivateKey(file: client.key, format: .pem) })
    }
    return configuration
  }

  private func reading<T>(_ path: String, _ body: () throws -> T) throws -> T {
    do { return try body() } catch {
      throw WarrenError(
        .failedPrecondition, "cannot read the registry certificate or key \(path): make it a readable PEM file.",
        cause: error)
    }
  }
}
