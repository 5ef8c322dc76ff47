import ClusterModel
import Crypto

/// A 256-bit key for AES-GCM.
package struct SealingKey: Sendable, Equatable, CustomStringConvertible {
  static let identifierLength = 8

  let key: SymmetricKey
  /// A prefix of the key's hash. Encrypted values include it, so that the right key can be found to decrypt them.
  let identifier: [UInt8]

  package init() { self.init(SymmetricKey(size: .bits256)) }

  /// Returns nil unless there are exactly 32 bytes.
  init?(bytes: [UInt8]) {
    guard bytes.count == 32 else { return nil }
    self.init(SymmetricKey(data: bytes))
  }

  private init(_ key: SymmetricKey) {
    self.key = key
    identifier = Array(SHA256.hash(data: key.withUnsafeBytes { Array($0) }).prefix(Self.identifierLength))
  }

  var bytes: [UInt8] { key.withUnsafeBytes { Array($0) } }

  /// The key's identifier, never the key itself.
  package var description: String { Hexadecimal.text(identifier) }

}
