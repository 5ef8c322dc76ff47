import ClusterModel
import Crypto
import CryptoExtras
import Foundation

/// A repository's master key, as `restic cat masterkey` prints it.
///
/// A sealed value is a nonce, the AES-256-CTR ciphertext and its Poly1305-AES tag. See "Keys, Encryption and MAC" in
/// https://restic.readthedocs.io/en/stable/100_references.html.
struct MasterKey: Decodable, Sendable {
  private struct MAC: Decodable {
    var k: Data
    var r: Data
  }

  /// The size of the nonce, and of the tag.
  private static let blockBytes = 16
  static let overheadBytes = 2 * blockBytes

  private let mac: MAC
  let encrypt: Data

  fileprivate var isValid: Bool { encrypt.count == 32 && mac.k.count == 16 && mac.r.count == 16 }

  func seal(_ plaintext: [UInt8]) throws -> [UInt8] {
    let nonce = (0..<Self.blockBytes).map { _ in UInt8.random(in: 0...255) }
    let ciphertext = try Self.counterMode(plaintext, key: encrypt, nonce: nonce)
    return nonce + ciphertext + (try tag(of: ciphertext[...], nonce: nonce))
  }

  /// Whether the value's Poly1305-AES tag is valid, which means that the value is undamaged.
  func authenticates(_ sealed: ArraySlice<UInt8>) throws -> Bool {
    guard sealed.count >= Self.overheadBytes else { return false }
    let ciphertext = sealed.dropFirst(Self.blockBytes).dropLast(Self.blockBytes)
    let expected = try tag(of: ciphertext, nonce: Array(sealed.prefix(Self.blockBytes)))
    return sealed.suffix(Self.blockBytes).elementsEqual(expected)
  }

  private func tag(of ciphertext: ArraySlice<UInt8>, nonce: [UInt8]) throws -> [UInt8] {
    // Poly1305-AES needs the nonce encrypted with AES. Encrypting a block of zeros in CTR mode yields exactly that.
    let s = try Self.counterMode([UInt8](repeating: 0, count: Self.blockBytes), key: mac.k, nonce: nonce)
    return Poly1305.tag(of: ciphertext, r: Array(mac.r), s: s)
  }

  private static func counterMode(_ bytes: [UInt8], key: Data, nonce: [UInt8]) throws -> [UInt8] {
    Array(try AES._CTR.encrypt(bytes, using: SymmetricKey(data: key), nonce: AES._CTR.Nonce(nonceBytes: nonce)))
  }
}

extension Restic {
  func masterKey() async throws -> MasterKey {
    let json = try await output(of: ["cat", "masterkey", "--json", "--no-lock"], timeout: Self.shortTimeout)
    let key: MasterKey = try decode(json)
    guard key.isValid else { throw unreadableAnswer }
    return key
  }
}
