package import ClusterModel
package import ClusterStore
package import ManagerCore
import WarrenAPI

/// The transactions of the `certificate` commands.
package enum CertificateChanges {
  private static let mostCertificateNames = 25

  /// Adds a certificate for the leader to order. Once issued, it replaces any certificate with the same first name.
  package static func addCertificate(
    names given: [String], dns: DNSChallenge?, sealer: SecretSealer, in transaction: inout StoreTransaction
  ) throws -> IngressCertificate.ID {
    let refusal = "the certificate was not added"
    guard (1...mostCertificateNames).contains(given.count) else {
      throw WarrenError.invalid(refusal, "it has \(given.count) names", "give 1 to \(mostCertificateNames)")
    }
    var names: [String] = []
    for name in try given.map(HostName.normalized) where !names.contains(name) { names.append(name) }
    // Let's Encrypt never issues for a private name, but a private ACME server may.
    let isPublicServer = transaction.view.cluster?.ingress?.acmeServer.contains(".letsencrypt.org/") == true
    if let name = names.first(where: HostName.isPrivate), isPublicServer || dns == nil && HostName.isWildcard(name) {
      throw WarrenError.invalid(
        refusal, "\(name) is a private name", "give it to a service with --https, and it gets one at once")
    }
    for wildcard in names.filter(HostName.isWildcard) {
      if dns == nil {
        throw WarrenError.invalid(refusal, "a wildcard needs the DNS challenge", "add --dns PROVIDER --secret NAME")
      }
      // Let's Encrypt refuses an order with both a wildcard and a name that the wildcard covers.
      if let name = names.first(where: { $0 != wildcard && CertificateCoverage.patterns(of: $0).contains(wildcard) }) {
        throw WarrenError.invalid(refusal, "\(wildcard) already covers \(name)", "leave \(name) out")
      }
    }
    var dns = try dns?.validated()
    if let challenge = dns {
      _ = try sealer.variables(of: challenge, in: transaction.view)
      var secret = try transaction.view.findSecret(.secret, challenge.secret)
      dns?.secret = secret.name
      secret.bindings += 1
      try transaction.put(secret)
    }
    if transaction.view.cluster?.ingress == nil {
      throw WarrenError(.failedPrecondition, "\(refusal); \(IngressHost.offProblem)")
    }
    var certificate = try certificate(for: names, in: transaction.view)
    // Place an order now, so that a mistake in the new settings shows up at once, not at a renewal months later.
    if certificate.source == .imported || certificate.dns != dns || certificate.failure != nil
      || Set(certificate.names) != Set(names)
    {
      certificate.isRequested = true
    }
    certificate.names = names
    certificate.source = .added
    certificate.dns = dns
    try transaction.put(certificate)
    return certificate.id
  }

  /// Stores the user's own certificate, replacing any certificate with the same first name.
  package static func importCertificate(
    chain: [UInt8], key: [UInt8], sealer: SecretSealer, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> (id: IngressCertificate.ID, warnings: [String]) {
    let before = transaction.view
    let bundle = try CertificateBundle(chain: chain, key: key)
    let issued = try bundle.sealed(by: sealer, in: before, now: now)
    let refusal = "the certificate for \(issued.names.abridgedList) was not imported"
    if issued.notAfter <= now {
      throw WarrenError.invalid(refusal, "it expired at \(issued.notAfter.wire.rfc3339)", "import a current one")
    }
    if issued.isPremature(at: now) {
      throw WarrenError.invalid(
        refusal, "it is not valid before \(issued.notBefore.wire.rfc3339)", "wait, or correct the manager's clock")
    }
    var certificate = try certificate(for: issued.names, in: before)
    var warnings = bundle.warnings
    if certificate.source != .imported, certificate.issued != nil {
      warnings.append("it replaces a certificate that Warren renewed; an imported one is not renewed")
    }
    certificate.names = issued.names
    certificate.source = .imported
    certificate.issued = issued
    certificate.dns = nil
    certificate.failure = nil
    certificate.isRequested = false
    try transaction.put(certificate)
    let lost = hostsLosingCertificate(since: before, now: now, in: transaction.view)
    guard lost.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "\(refusal); it lacks \(lost.abridgedList), for which the one that it replaces is in use; "
          + "first run: warren certificate delete --force \(certificate.argument)")
    }
    let coverage = CertificateCoverage(transaction.view.certificates)
    warnings += issued.names.compactMap(coverage.overlap).prefix(1)
    if !coverage.isServed(certificate) {
      warnings.append("it is not served, because others for its names expire later; delete those to use it")
    }
    return (certificate.id, warnings)
  }

  /// Requests an order now. The request skips the backoff after failures, but not the rate limits.
  package static func requestOrder(
    of name: String, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> IngressCertificate.ID {
    var certificate = try CertificateQueries.findCertificate(name, in: transaction.view)
    let planner = OrderPlanner(transaction.view, now: now)
    let refusal = "certificate \(certificate.name) was not ordered"
    if certificate.source == .imported {
      throw WarrenError(.failedPrecondition, "\(refusal); it is imported; replace it with 'warren certificate import'")
    }
    if transaction.view.cluster?.ingress == nil {
      throw WarrenError(.failedPrecondition, "\(refusal); \(IngressHost.offProblem)")
    }
    guard planner.isWanted(certificate) else {
      throw WarrenError(.failedPrecondition, "\(refusal); no service uses it; keep it with 'warren certificate add'")
    }
    let limit = planner.limit(of: certificate)
    if limit > now, !certificate.isOrdering {
      throw WarrenError(
        .resourceExhausted, "\(refusal); it would exceed the rate limits; try again at \(limit.wire.rfc3339)")
    }
    certificate.isRequested = true
    try transaction.put(certificate)
    return certificate.id
  }

  package static func deleteCertificate(
    _ name: String, force: Bool, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> IngressCertificate.ID {
    let before = transaction.view
    let certificate = try CertificateQueries.findCertificate(name, in: before)
    try transaction.remove(certificate)
    let lost = hostsLosingCertificate(since: before, now: now, in: transaction.view)
    if force || lost.isEmpty { return certificate.id }
    throw WarrenError(
      .failedPrecondition,
      "certificate \(certificate.name) is in use for \(lost.abridgedList); nothing was deleted; "
        + "with --force, HTTPS fails there until a new one is issued")
  }

  private static func hostsLosingCertificate(
    since before: StoreView, now: Timestamp, in view: StoreView
  ) -> Set<String> {
    func covered(in view: StoreView) -> Set<String> {
      let coverage = CertificateCoverage(view.certificates)
      return Set(view.ingressHosts.map(\.name).filter { (coverage.served(for: $0)?.issued?.notAfter ?? now) > now })
    }
    return covered(in: before).subtracting(covered(in: view))
  }

  /// Returns the stored certificate with the same first name or the same set of names, or else a new one.
  private static func certificate(for names: [String], in view: StoreView) throws(WarrenError) -> IngressCertificate {
    let stored = view.certificates.named(names[0]) ?? view.certificates.first { Set($0.names) == Set(names) }
    if let stored { return stored }
    guard view.certificates.count < OrderPlanner.mostCertificates else {
      throw WarrenError(
        .resourceExhausted,
        "nothing was stored; the limit is \(OrderPlanner.mostCertificates) certificates; delete one")
    }
    return IngressCertificate(id: .random(), names: names, source: .added)
  }
}
