package import ClusterModel
package import ClusterStore
import Crypto
import FoundationEssentials
import Lego
import ManagerCore

/// Decides which certificates the cluster needs, and when each is ordered. Pure: any leader comes to the same plan.
package struct OrderPlanner {
  static let mostCertificates = 500

  let view: StoreView
  let now: Timestamp
  /// The published names that each certificate is responsible for.
  private(set) var hosts: [IngressCertificate.ID: [IngressHost]] = [:]
  package private(set) var uncovered: [IngressHost] = []
  package let coverage: CertificateCoverage

  package init(_ view: StoreView, now: Timestamp) {
    self.view = view
    self.now = now
    coverage = CertificateCoverage(view.certificates)
    for host in view.ingressHosts {
      if let certificate = coverage.responsible(for: host.name) {
        hosts[certificate.id, default: []].append(host)
      } else {
        uncovered.append(host)
      }
    }
  }

  /// The names that get an automatic certificate.
  var missing: [String] {
    let names = Set(uncovered.map(\.name)).filter { !HostName.isWildcard($0) || isIssuedHere($0) }
    return Array(names.sorted().prefix(max(0, Self.mostCertificates - view.certificates.count)))
  }

  /// An unused automatic certificate is kept until it expires, because its name may come back.
  var obsolete: [IngressCertificate] {
    guard view.cluster?.ingress != nil else { return [] }
    return view.certificates.filter {
      $0.source == .automatic && !isWanted($0) && !$0.isOrdering && ($0.issued?.notAfter ?? .epoch) <= now
    }
  }

  func isWanted(_ certificate: IngressCertificate) -> Bool {
    guard view.cluster?.ingress != nil else { return false }
    switch certificate.source {
    case .automatic: return hosts[certificate.id] != nil
    case .added: return true
    case .imported: return coverage.isServed(certificate)
    }
  }

  func isIssuedHere(_ name: String) -> Bool { HostName.isPrivate(name) && view.supports(.verification) }

  /// A private ACME server keeps the names that it has issued for, and those that were added for it.
  func isIssuedHere(_ certificate: IngressCertificate) -> Bool {
    certificate.source == .automatic && certificate.names.allSatisfy(isIssuedHere)
      && certificate.issued?.server != server
  }

  /// Those that the cluster's own authority has to issue now.
  var duePrivateCertificates: [IngressCertificate] {
    view.certificates.filter { isIssuedHere($0) && !$0.isOrdering && dueTime(of: $0).map { $0 <= now } == true }
  }

  /// One order at a time for each kind of challenge, so that a slow DNS provider delays no other name.
  /// - Parameter proxiesAnswer: whether an HTTP challenge would succeed.
  func ordersToStart(proxiesAnswer: Bool, hasLego: Bool) -> [IngressCertificate] {
    let due = view.certificates.filter {
      guard !isIssuedHere($0), let time = dueTime(of: $0) else { return false }
      return (time <= now || hasLego && $0.failure?.knownCause == .legoMissing) && limit(of: $0) <= now
    }
    return (proxiesAnswer ? [true, false] : [true]).compactMap { usesDNS in
      if view.certificates.contains(where: { $0.isOrdering && ($0.dns != nil) == usesDNS }) { return nil }
      return due.filter { ($0.dns != nil) == usesDNS }.min { $0.queuePosition < $1.queuePosition }
    }
  }

  /// When its next order should start, without regard to the rate limits. Nil for never.
  func dueTime(of certificate: IngressCertificate) -> Timestamp? {
    guard certificate.source != .imported, isWanted(certificate) else { return nil }
    if certificate.isRequested { return now }
    if isIssuedHere(certificate) {
      // It would not be valid yet if it was issued while the clock was ahead.
      guard let issued = certificate.issued, issued.server == PrivateAuthority.server, issued.notBefore <= now
      else { return now }
      return issued.renewalTime
    }
    if let failure = certificate.failure {
      if failure.inputs != view.orderInputs(of: certificate) { return now }
      return failure.lastAt + OrderLimits.backoff(after: failure, lifetime: certificate.issued?.lifetime)
    }
    guard let issued = certificate.issued, Set(issued.names).isSuperset(of: certificate.names) else { return now }
    // Trying a staging server must not replace certificates that browsers trust.
    if issued.server != server, !server.contains("staging") { return now }
    // With a clock that is far ahead, every new certificate would be due at once.
    if issued.arrivedDue(by: now) { return issued.storedAt + issued.lifetime / 3 }
    // A later time would leave less room for failures, and would raise the warning of an expiry.
    return min(issued.renewAt ?? issued.renewalTime, issued.notBefore + issued.lifetime / 4 * 3)
  }

  func limit(of certificate: IngressCertificate) -> Timestamp {
    if isIssuedHere(certificate) { return .epoch }
    return OrderLimits.earliest(for: certificate.names, at: server, after: view.acmeAccount?.orders ?? [])
  }

  private var server: String { view.cluster?.ingress?.acmeServer ?? "" }
}

extension IssuedCertificate {
  var lifetime: Duration { notAfter - notBefore }
  var renewalTime: Timestamp { notBefore + lifetime / 3 * 2 }

  /// False again once the clock has been set back.
  func arrivedDue(by now: Timestamp) -> Bool { !server.isEmpty && renewalTime <= storedAt && storedAt <= now }
}

extension IngressCertificate {
  /// Names that keep failing wait for the others.
  fileprivate var queuePosition: (Int, String) { (isRequested ? -1 : failure?.count ?? 0, name) }
}

extension StoreView {
  var acmeAccount: ACMEAccount? { acmeAccounts.first }

  /// Changes whenever a failed order is worth repeating at once, or a running one is obsolete.
  func orderInputs(of certificate: IngressCertificate) -> String {
    guard let settings = cluster?.ingress, certificate.source != .imported else { return "" }
    var parts = certificate.names + [settings.acmeServer, settings.acmeCA, acmeAccount?.thumbprint ?? ""]
    if let dns = certificate.dns {
      let version = secret(.secret, named: dns.secret)?.currentValue.rawValue ?? ""
      parts += [dns.provider, version, "\(dns.skipsPropagationCheck)"] + dns.resolvers
    }
    return Data(SHA256.hash(data: Array(parts.joined(separator: "\n").utf8)).prefix(12)).base64EncodedString()
  }
}
