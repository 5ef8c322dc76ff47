package import ClusterModel
package import Crypto

/// The keys in a node's data directory, under `security/`:
///
///     sealing-keys   seals the other files and, on managers, the authority's key in the store; never in the log
///     identity       this node's certificate with its key, and the roots
///     journal-key    seals the secrets in the worker's journal
///     joining        the key of the node's join request, until it has joined
package struct SecurityDirectory: Sendable {
  package let path: String

  package init(dataDirectory: String) { path = "\(dataDirectory)/security" }

  package var sealingKeysFile: String { "\(path)/sealing-keys" }
  private var identityFile: String { "\(path)/identity" }
  private var joining: PrivateFile { PrivateFile("\(path)/joining") }

  /// The stored sealing keys. If there are none, new ones are created and stored.
  package func sealingKeys() throws(WarrenError) -> SealingKeyring {
    if let kept = try keptSealingKeys() { return kept }
    let keys = SealingKeyring()
    try keep(keys)
    return keys
  }

  /// The stored sealing keys; nil if there are none.
  /// - Throws: `dataLoss` if they are damaged.
  package func keptSealingKeys() throws(WarrenError) -> SealingKeyring? {
    guard let bytes = try PrivateFile(sealingKeysFile).read() else { return nil }
    do { return try SealingKeyring(text: String(decoding: bytes, as: UTF8.self)) } catch {
      throw WarrenError(error.code, "\(sealingKeysFile): \(error.message)")
    }
  }

  package func keep(_ keys: SealingKeyring) throws(WarrenError) {
    try PrivateFile(sealingKeysFile).write(Array(keys.text.utf8))
  }

  /// The stored credentials; nil if the node has none yet.
  /// - Throws: `dataLoss` if they are damaged, and the errors of `SealingKeyring.open`.
  package func credentials(sealedWith keys: SealingKeyring) throws(WarrenError) -> NodeCredentials? {
    guard let bytes = try PrivateFile(identityFile).read() else { return nil }
    do { return try NodeCredentials(file: bytes, sealedWith: keys) } catch {
      throw WarrenError(error.code, "\(identityFile): \(error.message)")
    }
  }

  package func keep(_ credentials: NodeCredentials, sealedWith keys: SealingKeyring) throws {
    try PrivateFile(identityFile).write(try credentials.file(sealedWith: keys))
  }

  /// Deletes the node's credentials. A manager issues itself new ones at its next start.
  package func removeCredentials() { PrivateFile(identityFile).remove() }

  /// Returns the private key for this node's join request. The key is stored until the join completes, so a retry after
  /// a lost response uses the same key and the cluster recognizes the node.
  package func joiningKey() throws -> P256.Signing.PrivateKey {
    let keys = try sealingKeys()
    if let box = try joining.read(), let bytes = try? keys.open(box, for: .nodeKey),
      let key = try? P256.Signing.PrivateKey(rawRepresentation: bytes)
    {
      return key
    }
    let key = P256.Signing.PrivateKey()
    try joining.write(try keys.seal(Array(key.rawRepresentation), for: .nodeKey))
    return key
  }

  /// Whether the node has begun to join, and has not finished.
  package func isJoining() throws(WarrenError) -> Bool { try joining.read() != nil }

  package func hasJoined() { joining.remove() }
}
