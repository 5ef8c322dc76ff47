package import ClusterModel
import ClusterSecurity
package import ClusterStore
import ManagerCore
package import WarrenProto

/// What `ingress list` shows of a host name's certificate.
package struct HostCertificate: Sendable, Equatable {
  package var expiresAt: Timestamp?
  /// The problem and its remedy; empty if nothing is wrong.
  package var problem = ""
}

/// The ingress's certificates, as nodes and clients see them.
package enum CertificateQueries {
  /// Returns the records that every proxy gets. A certificate whose key cannot be unsealed is skipped.
  static func certificateRecords(sealer: SecretSealer, in view: StoreView) -> [IngressRecord] {
    let coverage = CertificateCoverage(view.certificates)
    var records: [IngressRecord] = view.acmeAccounts.map { .account(thumbprint: $0.thumbprint) }
    for certificate in view.certificates.filter(coverage.isServed).sorted(on: \.id) {
      guard let issued = certificate.issued, let key = try? sealer.keys().open(issued.sealedKey, for: .certificateKey)
      else { continue }
      let text = String(decoding: key, as: UTF8.self)
      records.append(.certificate(ProxyCertificate(id: certificate.id.rawValue, chain: issued.chain, key: text)))
    }
    return records
  }

  /// Returns the certificate status of each name in `ingressHosts`.
  package static func hostCertificates(now: Timestamp, in view: StoreView) -> [String: HostCertificate] {
    let planner = OrderPlanner(view, now: now)
    var result: [String: HostCertificate] = [:]
    func add(_ host: IngressHost, _ problem: CertificateProblem?) {
      let expiry = planner.coverage.served(for: host.name)?.issued?.notAfter
      let text = problem.map { "\($0.summary); \($0.nextStep)" }
      let waiting = expiry == nil ? "its certificate is being ordered" : ""
      let overlap = planner.coverage.overlap(at: host.name)
      result[host.name] = HostCertificate(expiresAt: expiry, problem: text ?? overlap ?? waiting)
    }
    for host in planner.uncovered { add(host, planner.problem(ofUncovered: host.name)) }
    for certificate in view.certificates {
      let report = CertificateReport(certificate, planner)
      for host in report.hosts { add(host, report.problem) }
    }
    return result
  }

  package static func certificateStatuses(now: Timestamp, in view: StoreView) -> [Warren_V1_CertificateStatus] {
    let planner = OrderPlanner(view, now: now)
    return view.certificates.map { CertificateReport($0, planner).wire }
  }

  package static func certificateStatus(
    _ name: String, now: Timestamp, in view: StoreView
  ) throws -> Warren_V1_CertificateStatus {
    CertificateReport(try findCertificate(name, in: view), OrderPlanner(view, now: now)).wire
  }

  /// Returns each certificate's expiry by its name. Unused certificates are left out, because they are meant to expire.
  package static func certificateExpiries(now: Timestamp, in view: StoreView) -> [String: Timestamp] {
    let planner = OrderPlanner(view, now: now)
    return view.certificates.filter(planner.isWanted).reduce(into: [:]) { $0[$1.name] = $1.issued?.notAfter }
  }

  /// Finds a certificate by its first name or its ID.
  static func findCertificate(_ text: String, in view: StoreView) throws(WarrenError) -> IngressCertificate {
    let name = (try? HostName.normalized(text)) ?? text
    if let certificate = view.certificates.named(name) ?? view.certificates[Identifier(text)] { return certificate }
    let hint = CertificateCoverage(view.certificates).responsible(for: name).map {
      "certificate \($0.name) covers it; "
    }
    throw WarrenError(.notFound, "there is no certificate \(text.quoted); \(hint ?? "")see 'warren certificate list'")
  }
}
