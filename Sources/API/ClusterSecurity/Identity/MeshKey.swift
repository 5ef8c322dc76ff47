package import ClusterModel
import Crypto

/// A node's WireGuard key. It is made on the node, and only its public half ever leaves it.
package struct MeshKey: Sendable {
  package let privateKey: [UInt8]
  package let publicKey: [UInt8]

  /// Reads it. One that is missing or damaged is replaced: the cluster learns the new one from the node's next session.
  package init(dataDirectory: String) throws(WarrenError) {
    let file = PrivateFile("\(dataDirectory)/security/mesh-key")
    let stored = try file.read().flatMap { try? Curve25519.KeyAgreement.PrivateKey(rawRepresentation: $0) }
    let key = stored ?? Curve25519.KeyAgreement.PrivateKey()
    (privateKey, publicKey) = (Array(key.rawRepresentation), Array(key.publicKey.rawRepresentation))
    // With a full disk the node still has to start. It gets another key the next time.
    if stored == nil { try? file.write(privateKey) }
  }
}
