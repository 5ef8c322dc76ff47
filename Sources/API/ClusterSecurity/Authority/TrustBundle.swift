package import ClusterModel
import SwiftASN1
package import X509

/// The root certificates that a cluster trusts: normally one, and two while the certificate authority is rotated.
///
/// During a rotation, `links` holds the new root cross-signed by the old root. Peers send it in their TLS chains, so a
/// node that was offline when the rotation began can still verify them against the old root.
package struct TrustBundle: Sendable, Hashable {
  /// The trusted roots. The first one signs new certificates.
  package internal(set) var roots: [Certificate]
  package internal(set) var links: [Certificate]

  package init(roots: [Certificate], links: [Certificate] = []) {
    self.roots = roots
    self.links = links
  }

  /// The certificates that follow a peer's own certificate in its TLS chain. The roots are included because a joining
  /// node knows only the hash of a root's key. Cross-signed roots (`links`) come first, because verifiers like OpenSSL
  /// take the first matching issuer and never backtrack.
  package var attachments: [Certificate] { links + roots }

  package var isRotating: Bool { roots.count > 1 }

  /// The key hashes of all trusted roots. A join token from before a rotation thus works until the rotation ends.
  package var pins: [AuthorityPin] { roots.map(AuthorityPin.init) }

  /// Whether the current signing root issued this certificate. If not, the certificate must be renewed at once.
  package func hasSigned(_ certificate: Certificate) -> Bool {
    guard let root = roots.first else { return false }
    return certificate.issuer == root.subject
      && root.publicKey.isValidSignature(certificate.signature, for: certificate)
  }
}

extension TrustBundle {
  /// - Throws: `dataLoss` if a certificate cannot be parsed, or there is no root.
  package init(rootsDER: [[UInt8]], linksDER: [[UInt8]] = []) throws(WarrenError) {
    func parsed(_ encoded: [[UInt8]]) throws(WarrenError) -> [Certificate] {
      do { return try encoded.map { try Certificate(derEncoded: $0) } } catch {
        throw WarrenError(
          .dataLoss, "the cluster's root certificates cannot be read; restore a backup of the cluster", cause: error)
      }
    }
    self.init(roots: try parsed(rootsDER), links: try parsed(linksDER))
    guard !roots.isEmpty else {
      throw WarrenError(.dataLoss, "the cluster has no root certificate; restore a backup of the cluster")
    }
  }
}
