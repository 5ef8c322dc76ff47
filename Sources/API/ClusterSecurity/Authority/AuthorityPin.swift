import ClusterModel
package import X509

/// Identifies a certificate authority by the first 128 bits of the SHA-256 of its public key (SubjectPublicKeyInfo,
/// DER), as 32 lower-case hexadecimal characters. An impostor would need another key with the same 128 bits.
package struct AuthorityPin: Hashable, Sendable, CustomStringConvertible {
  static let characters = 32

  package let text: String

  package init(_ authority: Certificate) { text = String(authority.keyFingerprint.prefix(Self.characters)) }

  /// Returns nil if the text is not a pin.
  init?(_ text: some StringProtocol) {
    guard let bytes = Hexadecimal.bytes(text), bytes.count == Self.characters / 2 else { return nil }
    self.text = String(text)
  }

  package var description: String { text }
}
