package import ClusterModel
package import X509

/// A certificate whose chain was validated. Only `CertificateVerifier` creates one, so its identity can be trusted.
package struct VerifiedCertificate: Sendable, Hashable {
  package let identity: NodeIdentity
  package let certificate: Certificate
  /// The validated chain, from the certificate to the root.
  package let chain: [Certificate]
  /// The expiry time if the certificate has expired, otherwise nil. An expired certificate is only good for renewal.
  package let expiredAt: Timestamp?

  package var serial: String { certificate.serialText }
  package var keyFingerprint: String { certificate.keyFingerprint }
  package var expiresAt: Timestamp { certificate.expiresAt }
}
