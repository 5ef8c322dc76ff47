package import ClusterModel
import ClusterStore
import Lego
import WarrenAPI
import WarrenProto

/// The state of one certificate, as lists and conditions show it.
package struct CertificateReport {
  enum State: String { case pending, ordering, failed, valid, expiring, expired, unused }

  package let certificate: IngressCertificate
  package let hosts: [IngressHost]
  private(set) var state = State.unused
  package private(set) var problem: CertificateProblem?
  private(set) var nextOrderAt: Timestamp?

  package init(_ certificate: IngressCertificate, _ planner: OrderPlanner) {
    self.certificate = certificate
    hosts = planner.hosts[certificate.id] ?? []
    guard planner.isWanted(certificate) else { return }
    state = certificate.failure == nil ? .valid : .failed
    problem = certificate.failure.map { CertificateProblem($0, of: certificate) }
    if certificate.failure?.knownCause == .interrupted, certificate.failure?.count == 1 {
      state = .pending
      problem = nil
    }
    if certificate.isOrdering {
      state = .ordering
    } else if let due = planner.dueTime(of: certificate) {
      describeOrder(due: due, planner)
    }
    if let issued = certificate.issued { describeValidity(of: issued, at: planner.now) }
  }

  private mutating func describeOrder(due: Timestamp, _ planner: OrderPlanner) {
    let limit = planner.limit(of: certificate)
    nextOrderAt = max(due, limit)
    if due > planner.now { return }
    state = limit > planner.now ? .failed : .pending
    let waits = "the order of certificate \(certificate.name) waits"
    if state == .failed {
      problem = CertificateProblem(
        summary: problem?.summary ?? "\(waits) for the rate limits",
        nextStep: "the rate limits allow the next attempt at \(limit.wire.rfc3339)")
    } else if certificate.dns == nil, !planner.view.proxyTasks.contains(where: \.status.isServing) {
      // Raise no condition here, because the failure of the proxy service is reported separately.
      let step = "see: warren service ps \(IngressProxy.service)"
      problem = problem ?? CertificateProblem(kind: nil, summary: "\(waits) for a proxy", nextStep: step)
    }
  }

  private mutating func describeValidity(of issued: IssuedCertificate, at now: Timestamp) {
    if issued.isPremature(at: now) || issued.arrivedDue(by: now) {
      let summary = "certificate \(certificate.name) begins at \(issued.notBefore.wire.rfc3339), far from its arrival"
      problem = problem ?? .init(kind: "certificate-clock", summary: summary, nextStep: "correct the managers' clocks")
      return
    }
    let isImported = certificate.source == .imported
    let warningTime = min(issued.lifetime / (isImported ? 3 : 6), .seconds(30 * 86_400))
    guard issued.notAfter - now < warningTime else { return }
    let stage: State = issued.notAfter <= now ? .expired : .expiring
    if state == .valid { state = stage }
    let verb = stage == .expired ? "expired" : "expires"
    let expiry = "certificate \(certificate.name) \(verb) at \(issued.notAfter.wire.rfc3339)"
    let step = isImported ? "replace it with 'warren certificate import', or delete it" : "warren certificate list"
    problem = CertificateProblem(
      kind: "certificate-\(stage)", summary: problem.map { "\(expiry); \($0.summary)" } ?? expiry,
      nextStep: problem?.nextStep ?? step)
  }

  var wire: Warren_V1_CertificateStatus {
    let stored = certificate.wire
    return .with {
      $0.id = stored.id
      $0.name = certificate.name
      $0.names = stored.names
      $0.source = stored.source
      if stored.hasDns { $0.dns = stored.dns }
      $0.state = state.rawValue
      if stored.hasIssued { $0.expiresAt = stored.issued.notAfter }
      if let nextOrderAt { $0.nextOrderAt = nextOrderAt.wire }
      $0.issuer = stored.issued.issuer
      $0.serial = stored.issued.serial
      $0.hosts = Set(hosts.map(\.name)).sorted()
      $0.problem = problem?.summary ?? ""
      $0.nextStep = problem?.nextStep ?? ""
      $0.cause = stored.failure.cause
      $0.detail = stored.failure.detail
      $0.failures = stored.failure.count
    }
  }
}

extension IssuedCertificate {
  /// Whether the certificate is not valid yet, allowing five minutes of clock skew.
  func isPremature(at now: Timestamp) -> Bool { notBefore > now + .seconds(300) }
}
