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
  private let dashboardNames: [String]

  package init(_ view: StoreView, now: Timestamp) {
    self.view = view
    self.now = now
    coverage = CertificateCoverage(view.certificates)
    dashboardNames = DashboardCertificate.names(in: view)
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
    let wanted = uncovered.map(\.name) + dashboardNames.filter { coverage.responsible(for: $0) == nil }
    let names = Set(wanted).filter { !HostName.isWildcard($0) || HostName.isPrivate($0) }
    return Array(names.sorted().prefix(max(0, Self.mostCertificates - view.certificates.count)))
  }

  /// The unused automatic certificates that have expired. Unused certificates are kept until they expire, because their
  /// names may be published again.
  var obsolete: [IngressCertificate] {
    guard view.cluster?.ingress != nil else { return [] }
    return view.certificates.filter {
      $0.source == .automatic && !isWanted($0) && !$0.isOrdering && ($0.issued?.notAfter ?? .epoch) <= now
    }
  }

  func isWanted(_ certificate: IngressCertificate) -> Bool {
    if dashboardNames.contains(where: { coverage.responsible(for: $0)?.id == certificate.id }) { return true }
    guard view.cluster?.ingress != nil else { return false }
    switch certificate.source {
    case .automatic: return hosts[certificate.id] != nil
    case .added: return true
    case .imported: return coverage.isServed(certificate)
    }
  }

  /// Whether the cluster's own CA issues this certificate, instead of the ACME server. False if the user added the
  /// certificate explicitly, or if the configured ACME server has already issued it.
  func isIssuedHere(_ certificate: IngressCertificate) -> Bool {
    certificate.source == .automatic && certificate.names.allSatisfy(HostName.isPrivate)
      && certificate.issued?.server != server
  }

  /// The certificates that the cluster's own authority has to issue now.
  var duePrivateCertificates: [IngressCertificate] {
    view.certificates.filter { isIssuedHere($0) && !$0.isOrdering && dueTime(of: $0).map { $0 <= now } == true }
  }

  /// Returns the orders to start: one at a time per kind of challenge, so a slow DNS provider delays no HTTP order.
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

  /// Returns when the certificate's next order should start, ignoring the rate limits; nil for never.
  func dueTime(of certificate: IngressCertificate) -> Timestamp? {
    guard certificate.source != .imported, isWanted(certificate) else { return nil }
    if certificate.isRequested { return now }
    if isIssuedHere(certificate) {
      // A certificate that was issued while the clock was ahead is not valid yet, and is issued again.
      guard let issued = certificate.issued, issued.server == PrivateAuthority.server, issued.notBefore <= now
      else { return now }
      return issued.renewalTime
    }
    if let failure = certificate.failure {
      if failure.inputs != view.orderInputs(of: certificate) { return now }
      return failure.lastAt + OrderLimits.backoff(after: failure, lifetime: certificate.issued?.lifetime)
    }
    guard let issued = certificate.issued, Set(issued.names).isSuperset(of: certificate.names) else { return now }
    // Switching to a staging server must not replace certificates that browsers trust, so only other server changes
    // trigger an order.
    if issued.server != server, !server.contains("staging") { return now }
    // With a clock far ahead, every new certificate looks due for renewal, so count from when it was stored instead.
    if issued.arrivedDue(by: now) { return issued.storedAt + issued.lifetime / 3 }
    // Renew no later than 3/4 into the lifetime, which leaves time for retries and avoids the expiry warning.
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

  /// Whether the certificate was already due for renewal when it was stored, which means that the clock is far ahead.
  /// Becomes false once the clock is set back.
  func arrivedDue(by now: Timestamp) -> Bool { !server.isEmpty && renewalTime <= storedAt && storedAt <= now }
}

extension IngressCertificate {
  /// The sort key for due orders: requested ones first, and those that keep failing last.
  fileprivate var queuePosition: (Int, String) { (isRequested ? -1 : failure?.count ?? 0, name) }
}

extension StoreView {
  var acmeAccount: ACMEAccount? { acmeAccounts.first }
  package var needsCertificates: Bool { cluster?.ingress != nil || cluster?.dashboard != nil }

  /// Hashes the settings of an order. If the hash changes, a failed order is retried and a running order is cancelled.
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
