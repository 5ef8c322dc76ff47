/// A certificate chain, its sealed key, and what its first certificate says.
package struct IssuedCertificate: Hashable, Sendable {
  /// PEM, the server's certificate first.
  package var chain = ""
  package var sealedKey: [UInt8] = []
  package var names: [String] = []
  package var notBefore = Timestamp.epoch
  package var notAfter = Timestamp.epoch
  package var issuer = ""
  /// Hexadecimal.
  package var serial = ""
  /// The ACME directory that it came from; empty if it was imported.
  package var server = ""
  /// By the leader's clock.
  package var storedAt = Timestamp.epoch
  /// When its server wants it renewed (RFC 9773); nil if it does not say.
  package var renewAt: Timestamp?

  package init() {}
}
