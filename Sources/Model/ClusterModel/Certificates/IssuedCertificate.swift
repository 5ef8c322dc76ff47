/// A certificate chain, its sealed key, and the fields of its leaf certificate.
package struct IssuedCertificate: Hashable, Sendable {
  /// The chain in PEM, with the leaf certificate first.
  package var chain = ""
  package var sealedKey: [UInt8] = []
  package var names: [String] = []
  package var notBefore = Timestamp.epoch
  package var notAfter = Timestamp.epoch
  package var issuer = ""
  /// The serial number in hexadecimal.
  package var serial = ""
  /// The ACME directory that issued the certificate. Empty if it was imported.
  package var server = ""
  /// When the certificate was stored, by the leader's clock.
  package var storedAt = Timestamp.epoch
  /// The renewal time that the ACME server suggests (RFC 9773). Nil if the server suggests none.
  package var renewAt: Timestamp?

  package init() {}
}
