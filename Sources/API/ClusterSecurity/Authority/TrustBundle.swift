package import ClusterModel
import SwiftASN1
package import X509

/// The roots that a cluster trusts: one, or two while the authority is being replaced.
///
/// During a rotation, `links` cross-sign the new root: each has the new root's name and key, signed by the old root.
/// Peers present the links with their certificates, so a node that was off when the rotation began can still build a
/// chain to the old root.
package struct TrustBundle: Sendable, Hashable {
  /// The trusted roots. The first one signs new certificates.
  package internal(set) var roots: [Certificate]
  package internal(set) var links: [Certificate]

  package init(roots: [Certificate], links: [Certificate] = []) {
    self.roots = roots
    self.links = links
  }

  /// The certificates that a peer sends after its own certificate in a handshake. The roots are included for joining
  /// nodes, which have only a pin. The links come first, because OpenSSL-like verifiers take the first matching issuer
  /// and never backtrack.
  package var attachments: [Certificate] { links + roots }

  package var isRotating: Bool { roots.count > 1 }

  /// The pins of all roots, so that a token from before a rotation stays valid until the rotation ends.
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
