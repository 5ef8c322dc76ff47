package import ClusterModel
import Crypto

/// A node's WireGuard key pair. The node generates the pair, and the private key never leaves the node.
package struct MeshKey: Sendable {
  package let privateKey: [UInt8]
  package let publicKey: [UInt8]

  /// Loads the key, or creates a new key if the file is missing or damaged. The node reports its public key to the
  /// cluster when it next connects to a manager.
  package init(dataDirectory: String) throws(WarrenError) {
    let file = PrivateFile("\(dataDirectory)/security/mesh-key")
    let stored = try file.read().flatMap { try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: $0) }
    let key = stored ?? Curve25519.KeyAgreement.PrivateKey()
    (privateKey, publicKey) = (Array(key.rawRepresentation), Array(key.publicKey.rawRepresentation))
    // The node must start even with a full disk, so ignore a failed write. The next start then creates another key.
    if stored == nil { try? file.write(privateKey) }
  }
}
