package import ClusterModel
package import Crypto
import FoundationEssentials
import SwiftASN1
package import X509

/// A node's certificate and private key, and the roots that it trusts.
package struct NodeCredentials: Sendable, CustomStringConvertible {
  package let identity: NodeIdentity
  /// The chain for handshakes, with the node's own certificate first.
  package let chain: [Certificate]
  package let key: P256.Signing.PrivateKey
  package let trust: TrustBundle

  /// - Throws: `dataLoss` if the certificate does not match the key, or has no identity.
  package init(chain: [Certificate], key: P256.Signing.PrivateKey, trust: TrustBundle) throws(WarrenError) {
    guard let leaf = chain.first, leaf.publicKey == Certificate.PublicKey(key.publicKey) else {
      throw WarrenError(.dataLoss, "the certificate is not of the node's key; let the node join again")
    }
    guard let identity = leaf.claimedIdentity else {
      throw WarrenError(.dataLoss, "the certificate names no node; let the node join again")
    }
    self.identity = identity
    self.chain = chain
    self.key = key
    self.trust = trust
  }

  /// Creates credentials from the DER-encoded certificate chain that a manager sent.
  /// - Throws: `dataLoss` if the chain has no readable certificate for this key.
  package init(chainDER: [[UInt8]], key: P256.Signing.PrivateKey, trust: TrustBundle) throws(WarrenError) {
    let chain: [Certificate]
    do { chain = try chainDER.map { try Certificate(derEncoded: $0) } } catch {
      throw WarrenError(
        .dataLoss, "the manager answered with a certificate that cannot be read; it may be damaged; ask another")
    }
    try self.init(chain: chain, key: key, trust: trust)
  }

  package var certificate: Certificate { chain[0] }

  /// The description never includes the key.
  package var description: String { "credentials of \(identity), certificate \(certificate.serialText)" }
}

/// The credentials are stored in one file, so that a crash cannot leave a certificate with the wrong key.
extension NodeCredentials {
  private struct File: Codable {
    var format: Int
    var chain: [String]
    var roots: [String]
    var links: [String]
    /// The sealed private key, in Base64.
    var sealedKey: String
  }

  package func file(sealedWith keys: SealingKeyring) throws -> [UInt8] {
    let sealed = try keys.seal(Array(key.rawRepresentation), for: .nodeKey)
    return try PrivateFile.json(
      File(
        format: 1, chain: try chain.pem(), roots: try trust.roots.pem(), links: try trust.links.pem(),
        sealedKey: Data(sealed).base64EncodedString()))
  }

  /// The identity in a credentials file, read without unsealing its key; nil if the file is unreadable.
  package static func claimedIdentity(inFile bytes: [UInt8]) -> NodeIdentity? {
    let file = try? JSONDecoder().decode(File.self, from: Data(bytes))
    return file.flatMap { try? [Certificate](pem: $0.chain).first?.claimedIdentity }
  }

  package init(file bytes: [UInt8], sealedWith keys: SealingKeyring) throws(WarrenError) {
    let file: File
    let certificates: (chain: [Certificate], roots: [Certificate], links: [Certificate])
    let sealed: Data
    do {
      file = try JSONDecoder().decode(File.self, from: Data(bytes))
      certificates = try (Array(pem: file.chain), Array(pem: file.roots), Array(pem: file.links))
      guard file.format == 1, !certificates.roots.isEmpty, let key = Data(base64Encoded: file.sealedKey) else {
        throw WarrenError(.dataLoss, "incomplete")
      }
      sealed = key
    } catch {
      throw WarrenError(
        .dataLoss, "the node's credentials cannot be read; restore a copy of the file, or let the node join again")
    }
    let raw = try keys.open(Array(sealed), for: .nodeKey)
    guard let key = try? P256.Signing.PrivateKey(rawRepresentation: raw) else {
      throw WarrenError(.dataLoss, "the node's sealed key is not valid; let the node join again")
    }
    try self.init(
      chain: certificates.chain, key: key, trust: TrustBundle(roots: certificates.roots, links: certificates.links))
  }
}
