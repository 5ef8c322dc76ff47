package import ClusterModel
import Crypto
import FoundationEssentials

/// The keys that encrypt confidential values, so that a copy of the log does not reveal them. All managers of a cluster
/// have the same keys.
///
/// A sealed box holds the format (1), the key's identifier (8 bytes), the nonce (12), the ciphertext and the tag (16).
/// The tag also authenticates the format, the identifier and the purpose.
package struct SealingKeyring: Sendable, Equatable, CustomStringConvertible {
  private static let format: UInt8 = 1
  private static let header = 1 + SealingKey.identifierLength

  /// The first key encrypts new values, and all keys can decrypt. The list is never empty.
  package private(set) var keys: [SealingKey]

  /// Creates a keyring with one new key.
  package init() { keys = [SealingKey()] }

  private init(_ keys: [SealingKey]) { self.keys = keys }

  package func seal(_ bytes: [UInt8], for purpose: SealingPurpose) throws -> [UInt8] {
    let head = [Self.format] + keys[0].identifier
    let box = try AES.GCM.seal(bytes, using: keys[0].key, authenticating: head + Array(purpose.text.utf8))
    return head + Array(box.nonce) + Array(box.ciphertext) + Array(box.tag)
  }

  /// - Throws: `failedPrecondition` if the box's key is not in this keyring; `dataLoss` if the box was altered, or was
  ///   sealed for another purpose.
  package func open(_ box: [UInt8], for purpose: SealingPurpose) throws(WarrenError) -> [UInt8] {
    let damaged = WarrenError(
      .dataLoss, "the sealed '\(purpose.text)' is damaged, or was sealed as something else; restore a backup")
    guard box.count >= Self.header + 12 + 16, box.first == Self.format else { throw damaged }
    let head = Array(box[..<Self.header])
    guard let key = keys.first(where: { $0.identifier == Array(head.dropFirst()) }) else {
      throw WarrenError(
        .failedPrecondition,
        "'\(purpose.text)' is sealed with key \(Hexadecimal.text(head.dropFirst())), and this node has \(names); "
          + "restore the file of its sealing keys")
    }
    do {
      let sealed = try AES.GCM.SealedBox(combined: Data(box[Self.header...]))
      return Array(try AES.GCM.open(sealed, using: key.key, authenticating: head + Array(purpose.text.utf8)))
    } catch { throw damaged }
  }

  /// Returns the keyring with a new encryption key in front. The old keys remain, so existing values still decrypt. To
  /// finish the rotation, encrypt those values again and then call `withoutOldKeys`.
  package func rotated() -> SealingKeyring { SealingKeyring([SealingKey()] + keys) }

  package func withoutOldKeys() -> SealingKeyring { SealingKeyring([keys[0]]) }

  /// Returns a keyring with the keys of `other` first, followed by the existing keys. A joining node adopts its
  /// cluster's keys this way.
  package func adopting(_ other: SealingKeyring) -> SealingKeyring {
    SealingKeyring(other.keys + keys.filter { !other.keys.contains($0) })
  }

  /// Returns the keyring reordered so that new values are encrypted with the key that encrypted `box`.
  package func sealing(like box: [UInt8]) -> SealingKeyring {
    let identifier = Array(box.dropFirst().prefix(SealingKey.identifierLength))
    return SealingKeyring(keys.filter { $0.identifier == identifier } + keys.filter { $0.identifier != identifier })
  }

  /// The keys' identifiers, never the keys themselves.
  package var description: String { "sealing keys \(names)" }
  private var names: String { keys.map(\.description).joined(separator: ", ") }
}

/// The text format, in which the keyring is stored in a file and sent to other managers.
extension SealingKeyring {
  private static let title = "warren sealing keys 1"

  /// The keyring as text, with the keys unencrypted.
  package var text: String { ([Self.title] + keys.map { Hexadecimal.text($0.bytes) }).joined(separator: "\n") + "\n" }

  /// - Throws: `dataLoss`, with a message that does not quote the text.
  package init(text: String) throws(WarrenError) {
    let lines = text.split(separator: "\n")
    let keys = lines.dropFirst().compactMap { Hexadecimal.bytes($0).flatMap { SealingKey(bytes: $0) } }
    guard lines.first == Self.title[...], !keys.isEmpty, keys.count == lines.count - 1 else {
      throw WarrenError(
        .dataLoss, "the sealing keys are invalid or damaged; restore the file of this node's sealing keys")
    }
    self.init(keys)
  }
}
