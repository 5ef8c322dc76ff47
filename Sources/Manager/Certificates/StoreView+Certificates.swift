package import ClusterModel
import ClusterSecurity
package import ClusterStore
package import WarrenProto

/// What `ingress list` shows of a host name's certificate.
package struct HostCertificate: Sendable, Equatable {
  package var expiresAt: Timestamp?
  /// With what to do. Empty if nothing is wrong.
  package var problem = ""
}

extension StoreView {
  /// What every proxy gets. A key that cannot be unsealed must not keep the others back.
  func certificateRecords(sealer: SecretSealer) -> [IngressRecord] {
    let coverage = CertificateCoverage(certificates)
    var records: [IngressRecord] = acmeAccounts.map { .account(thumbprint: $0.thumbprint) }
    for certificate in certificates.filter(coverage.isServed).sorted(by: { $0.id < $1.id }) {
      guard let issued = certificate.issued, let key = try? sealer.keys().open(issued.sealedKey, for: .certificateKey)
      else { continue }
      let text = String(decoding: key, as: UTF8.self)
      records.append(.certificate(ProxyCertificate(id: certificate.id.rawValue, chain: issued.chain, key: text)))
    }
    return records
  }

  /// For each name of `ingressHosts`.
  package func hostCertificates(now: Timestamp) -> [String: HostCertificate] {
    let planner = OrderPlanner(self, now: now)
    var result: [String: HostCertificate] = [:]
    func add(_ host: IngressHost, _ problem: CertificateProblem?) {
      let expiry = planner.coverage.served(for: host.name)?.issued?.notAfter
      let text = problem.map { "\($0.summary); \($0.nextStep)" }
      let waiting = expiry == nil ? "its certificate is being ordered" : ""
      let overlap = planner.coverage.overlap(at: host.name)
      result[host.name] = HostCertificate(expiresAt: expiry, problem: text ?? overlap ?? waiting)
    }
    for host in planner.uncovered { add(host, planner.problem(ofUncovered: host.name)) }
    for certificate in certificates {
      let report = CertificateReport(certificate, planner)
      for host in report.hosts { add(host, report.problem) }
    }
    return result
  }

  package func certificateStatuses(now: Timestamp) -> [Warren_V1_CertificateStatus] {
    let planner = OrderPlanner(self, now: now)
    return certificates.map { CertificateReport($0, planner).wire }
  }

  package func certificateStatus(_ name: String, now: Timestamp) throws -> Warren_V1_CertificateStatus {
    CertificateReport(try findCertificate(name), OrderPlanner(self, now: now)).wire
  }

  /// By name, without the unused ones, which are meant to expire.
  package func certificateExpiries(now: Timestamp) -> [String: Timestamp] {
    let planner = OrderPlanner(self, now: now)
    return certificates.filter(planner.isWanted).reduce(into: [:]) { $0[$1.name] = $1.issued?.notAfter }
  }

  /// By its first name, or its id.
  func findCertificate(_ text: String) throws(WarrenError) -> IngressCertificate {
    let name = (try? HostName.normalized(text)) ?? text
    if let certificate = certificates.named(name) ?? certificates[Identifier(text)] { return certificate }
    let hint = CertificateCoverage(certificates).responsible(for: name).map { "certificate \($0.name) covers it; " }
    throw WarrenError(.notFound, "there is no certificate \(text.quoted); \(hint ?? "")see 'warren certificate list'")
  }

  /// The names of the certificates whose DNS provider needs the secret.
  func certificateNames(using secret: ClusterSecret) -> [String] {
    secret.kind == .secret ? certificates.filter { $0.dns?.secret == secret.name }.map(\.name) : []
  }
}
