import ClusterModel
package import ClusterSecurity
package import ClusterStore
import Crypto
import NIOSSL
package import RaftTransport
import SwiftASN1
import X509

extension TransportCertificates {
  /// - Parameters:
  ///   - book: maps nodes to Raft members. A node that is not listed is not a member.
  ///   - store: supplies the keys of removed nodes. It may lack the other managers' current keys, because keys may have
  ///     been renewed while this manager was offline.
  package init(_ credentials: NodeCredentials, book: PeerBook, store: ClusterStore) throws {
    let trust = credentials.trust
    let cluster = credentials.identity.cluster
    // Accept only a manager of this cluster whose certificate is not revoked and whose key is not a removed node's.
    let manager = { @Sendable (shown: NIOSSLCertificate) -> NodeIdentity? in
      guard let certificate = try? Certificate(derEncoded: shown.toDERBytes()),
        let identity = certificate.claimedIdentity,
        identity.role == .manager, identity.cluster == cluster,
        store.view.cluster?.revoked.contains(where: { $0.serial == certificate.serialText }) != true,
        store.view.cluster?.removedKeys.contains(certificate.keyFingerprint) != true
          || store.view.node(identity.node)?.keys.contains(certificate.keyFingerprint) == true
      else { return nil }
      return identity
    }
    self.init(
      chain: try ([credentials.certificate] + trust.links).map { try NIOSSLCertificate(bytes: $0.der, format: .der) },
      key: try NIOSSLPrivateKey(bytes: Array(credentials.key.derRepresentation), format: .der),
      roots: try trust.roots.map { try NIOSSLCertificate(bytes: $0.der, format: .der) },
      isManager: { manager($0) != nil }
    ) { shown in manager(shown).flatMap { book.member(of: $0.node) } }
  }
}
