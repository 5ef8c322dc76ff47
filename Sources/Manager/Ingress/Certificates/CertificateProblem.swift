import ClusterModel
import ClusterStore
import Lego

/// Describes what is wrong with a certificate. The texts go into alerts, so they omit the output of lego.
package struct CertificateProblem {
  /// The kind of the condition that reports the problem; nil if it raises no condition.
  package var kind: String? = "certificate-failed"
  package var summary: String
  package var nextStep: String
}

extension CertificateProblem {
  init(_ failure: OrderFailure, of certificate: IngressCertificate) {
    // Extract the address that the ACME server dialed. It helps the user tell a wrong DNS record from a closed port.
    let tried = failure.detail.firstMatch(of: /(?:dial tcp \[?|:: )([0-9a-f]+[.:][0-9a-f.:]+?)\]?(?::80)?:\s/)
    let address = tried.map { String($0.1) } ?? "its address"
    let retry = ", then run: warren certificate renew \(certificate.argument)"
    let secret = certificate.dns?.secret ?? ""
    let reason: String
    switch failure.knownCause {
    case .dns, .unresolved:
      reason = "DNS has no usable address for the name"
      nextStep = "point an A record at the cluster" + retry
    case .port80:
      reason = "the ACME server cannot reach port 80 of \(address)"
      nextStep = "open or forward port 80, or correct the DNS record if that address is not the cluster's" + retry
    case .wrongServer:
      reason = "DNS leads to another web server, which answers at \(address)"
      nextStep = "point every A and AAAA record, and any port forwarding, at the cluster" + retry
    case .caa:
      reason = "a CAA record in DNS forbids this authority"
      nextStep = "change the CAA record" + retry
    case .nameRejected:
      reason = "the ACME server does not issue for this name"
      nextStep = "use a name in a public domain, or 'warren certificate import'"
    case .rateLimited:
      reason = "the ACME server reports a rate limit"
      nextStep = "wait for the next attempt"
    case .acmeServer:
      reason = "the leader cannot reach the ACME server, or does not trust it"
      nextStep = "check the leader's network and clock, --acme-server and --acme-ca" + retry
    case .account, .unregistered:
      reason = "the ACME server refuses the account"
      nextStep = "run 'warren ingress enable' with another --email or --acme-server"
    case .dnsProvider:
      reason = "DNS provider \(certificate.dns?.provider ?? "") did not create the record"
      nextStep = "check the provider's code, and its variables in secret \(secret)" + retry
    case .unknownProvider:
      reason = "the leader's lego has no DNS provider \(certificate.dns?.provider ?? "")"
      nextStep =
        "check the code; Debian's lego lacks many that it lists, so install lego's own release on every manager "
        + "(https://github.com/go-acme/lego/releases/tag/v4.35.2)" + retry
    case .dnsRecord:
      reason = "the challenge's TXT record did not appear in DNS"
      nextStep = "check that the provider hosts the zone, and --dns-resolver" + retry
    case .secret:
      reason = "secret \(secret) has no usable credentials"
      nextStep = "warren secret update \(secret)"
    case .legoMissing:
      reason = "lego is not installed on the leader"
      nextStep = "on every manager: apt-get install lego"
    case .interrupted:
      reason = "it was interrupted"
      nextStep = "check that the cluster keeps its leader" + retry
    case .other:
      reason = "lego reported an error"
      nextStep = "correct what 'warren status' quotes" + retry
    }
    summary = "the order of certificate \(certificate.name) failed: \(reason)"
    guard failure.dependsOnAddress, let addresses = failure.addresses else { return }
    summary += addresses.isEmpty ? "" : "; the name points at \(addresses)"
    nextStep += "; a change in DNS starts a new order by itself"
  }
}

extension OrderPlanner {
  /// Returns why the host name has no certificate, or nil if a certificate will be issued automatically.
  package func problem(ofUncovered name: String) -> CertificateProblem? {
    let isWildcard = HostName.isWildcard(name) && !HostName.isPrivate(name)
    guard isWildcard || view.certificates.count >= Self.mostCertificates else { return nil }
    let reason = isWildcard ? "a wildcard needs a DNS provider" : "the limit is \(Self.mostCertificates) certificates"
    return CertificateProblem(
      kind: "certificate-missing", summary: "\(name) has no certificate: \(reason)",
      nextStep: isWildcard ? "warren certificate add '\(name)' --dns PROVIDER --secret NAME" : "delete unused ones")
  }
}

extension IngressCertificate {
  /// The certificate's name as a shell argument, quoted if it is a wildcard.
  var argument: String { HostName.isWildcard(name) ? "'\(name)'" : name }
}
