/// A certificate that was revoked before its expiry.
package struct RevokedCertificate: Hashable, Sendable {
  /// The serial number in lower-case hexadecimal.
  package var serial: String
  /// The certificate's owner, for display.
  package var subject: String
  /// When the certificate expires. The entry is not needed after that.
  package var expiresAt: Timestamp
  package var unknown = UnknownFields()

  package init(serial: String, subject: String, expiresAt: Timestamp) {
    self.serial = serial
    self.subject = subject
    self.expiresAt = expiresAt
  }
}
