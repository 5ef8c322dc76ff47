package import ClusterModel
import Crypto
import SwiftASN1
package import X509

extension Certificate {
  /// The size limit of a peer's certificate, in bytes of DER. Warren's own are under 1,000 bytes.
  package static let largestEncoding = 16 << 10

  package var der: [UInt8] {
    get throws {
      var serializer = DER.Serializer()
      try serializer.serialize(self)
      return serializer.serializedBytes
    }
  }

  /// The SHA-256 of the public key (SubjectPublicKeyInfo, DER) in lower-case hexadecimal. It identifies the key in the
  /// store and in messages.
  package var keyFingerprint: String { Self.fingerprint(of: publicKey) }

  package static func fingerprint(of key: PublicKey) -> String {
    Hexadecimal.text(SHA256.hash(data: Array(key.subjectPublicKeyInfoBytes)))
  }

  /// The serial number in lower-case hexadecimal, as revocations record it.
  package var serialText: String { Hexadecimal.text(serialNumber.bytes) }

  package var expiresAt: Timestamp { Timestamp(notValidAfter) }
  package var validity: Duration { expiresAt - Timestamp(notValidBefore) }

  package var isSelfSigned: Bool { issuer == subject && publicKey.isValidSignature(signature, for: self) }
}

extension [Certificate] {
  init(pem: [String]) throws { self = try pem.map { try Certificate(pemEncoded: $0) } }

  func pem() throws -> [String] { try map { try $0.serializeAsPEM().pemString } }
}
