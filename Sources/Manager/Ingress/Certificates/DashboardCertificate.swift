package import ClusterModel
import ClusterSecurity
package import ClusterStore
import Crypto
import SwiftASN1

/// Chooses the certificate of the managers' dashboard.
package enum DashboardCertificate {
  /// The dashboard names for which `OrderPlanner` gets certificates. A public name needs the ingress to be enabled.
  static func names(in view: StoreView) -> [String] {
    guard let host = view.cluster?.dashboard?.host else { return [] }
    let canBeIssued = !host.isEmpty && (HostName.isPrivate(host) || view.cluster?.ingress != nil)
    return [DashboardSettings.fallbackName] + (canBeIssued ? [host] : [])
  }

  /// The certificate for the dashboard's host name, or else for its fallback name. Nil if neither is issued yet.
  package static func served(in view: StoreView) -> IssuedCertificate? {
    guard let host = view.cluster?.dashboard?.host else { return nil }
    let coverage = CertificateCoverage(view.certificates)
    return (coverage.preferred(for: host) ?? coverage.preferred(for: DashboardSettings.fallbackName))?.issued
  }

  /// Whether the cluster's own CA has yet to issue the certificate for the dashboard's private host name.
  package static func isDue(in view: StoreView) -> Bool {
    guard let host = view.cluster?.dashboard?.host, !host.isEmpty, HostName.isPrivate(host) else { return false }
    return CertificateCoverage(view.certificates).preferred(for: host) == nil
  }

  /// Returns why the dashboard's host lacks a certificate; nil if it has one, or if no host is set.
  package static func warning(in view: StoreView) -> String? {
    guard let host = view.cluster?.dashboard?.host, !host.isEmpty, !HostName.isPrivate(host),
      CertificateCoverage(view.certificates).preferred(for: host) == nil
    else { return nil }
    let next =
      view.cluster?.ingress == nil
      ? "get one with 'warren ingress enable' or 'warren certificate import'"
      : "it is being ordered; see 'warren certificate list'"
    return "\(host) has no certificate, so browsers warn; \(next)"
  }

  /// The certificate's SHA-256 fingerprint as a browser shows it. Nil unless the cluster's own CA issued it.
  package static func fingerprint(of certificate: IssuedCertificate) -> String? {
    guard certificate.server == PrivateAuthority.server,
      let leaf = try? CertificateBundle.documents(in: Array(certificate.chain.utf8), what: "").first
    else { return nil }
    return Hexadecimal.text(SHA256.hash(data: leaf.derBytes))
  }
}
