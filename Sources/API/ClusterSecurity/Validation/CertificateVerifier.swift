package import ClusterModel
import FoundationEssentials
import SwiftASN1
@_spi(FixedExpiryValidationTime) package import X509

/// Derives a peer's identity from the chain that it presents: RFC 5280 path validation against the current roots, and
/// then Warren's own checks.
///
/// Whether the node still belongs to the cluster is a separate check, in `Standing`.
package struct CertificateVerifier: Sendable {
  /// Which side showed the certificate.
  package enum Purpose: Sendable { case client, server }

  /// The most certificates that a chain may have: a leaf, a cross-signed root and two roots. The verifier tries every
  /// path, so without a limit, many certificates that all sign one another could make it very slow.
  static let longestChain = 4

  package let cluster: ClusterID
  package let roots: [Certificate]

  package init(cluster: ClusterID, roots: [Certificate]) {
    self.cluster = cluster
    self.roots = roots
  }

  /// - Parameters:
  ///   - presented: the chain in DER, with the peer's own certificate first.
  ///   - grace: how long ago the certificate may have expired. Only a renewal may accept an expired one.
  package func verify(
    _ presented: [[UInt8]], as purpose: Purpose, now: Timestamp, grace: Duration = .zero
  ) async throws(CertificateRefusal) -> VerifiedCertificate {
    let certificates = try Self.parse(presented)
    guard let leaf = certificates.first else { throw .missing }
    let claim = leaf.claimedIdentity
    let start = Timestamp(leaf.notValidBefore)
    let end = leaf.expiresAt
    // Check the signatures before the expiry, so that a forged certificate is reported as untrusted, not as expired.
    // For this check, the time is clamped to the certificate's lifetime.
    guard start <= end,
      let chain = await path(from: leaf, through: certificates.dropFirst(), at: min(max(now, start), end))
    else {
      throw .untrusted(claims: claim, issuer: leaf.issuer.description)
    }
    guard let identity = claim else { throw .notAnIdentity("it is \(leaf.subject.description.quoted)") }
    guard identity.cluster == cluster else { throw .foreignCluster(identity, cluster) }
    if case .isCertificateAuthority? = try? leaf.extensions.basicConstraints {
      throw .notAnIdentity("it is an authority's")
    }
    guard leaf.serves(purpose) else { throw .wrongPurpose(identity) }
    if now < start { throw .notYetValid(identity, from: start, now: now) }
    if end < now, end + grace < now { throw .expired(identity, at: end, now: now) }
    return VerifiedCertificate(identity: identity, certificate: leaf, chain: chain, expiredAt: end < now ? end : nil)
  }

  static func parse(_ presented: [[UInt8]]) throws(CertificateRefusal) -> [Certificate] {
    guard presented.count <= longestChain else {
      throw .malformed("\(presented.count) were sent, more than \(longestChain)")
    }
    var certificates: [Certificate] = []
    for (position, der) in presented.enumerated() {
      guard der.count <= Certificate.largestEncoding else {
        throw .malformed("number \(position + 1) has \(der.count) bytes")
      }
      do { certificates.append(try Certificate(derEncoded: der)) } catch {
        throw .malformed("number \(position + 1) cannot be read")
      }
    }
    return certificates
  }

  private func path(from leaf: Certificate, through others: ArraySlice<Certificate>, at time: Timestamp) async
    -> [Certificate]?
  {
    var verifier = Verifier(rootCertificates: CertificateStore(roots)) {
      RFC5280Policy(fixedExpiryValidationTime: time.date)
    }
    guard
      case .validCertificate(let chain) = await verifier.validate(leaf: leaf, intermediates: CertificateStore(others))
    else { return nil }
    return Array(chain)
  }
}

extension Certificate {
  fileprivate func serves(_ purpose: CertificateVerifier.Purpose) -> Bool {
    guard let usages = try? extensions.extendedKeyUsage else { return false }
    return usages.contains(purpose == .client ? .clientAuth : .serverAuth)
  }
}
