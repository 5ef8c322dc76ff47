import ClusterModel
import ClusterStore
import Lego
import ManagerCore
import X509

/// Looks for reasons to order a certificate early: changed DNS records, or a renewal request from the ACME server.
struct CertificateWatch {
  private static let lookupInterval = Duration.seconds(20)
  private static let renewalInterval = Duration.seconds(6 * 3600)
  /// After this many failures, a DNS change no longer triggers an order. Otherwise a name whose addresses keep changing
  /// would trigger orders forever.
  private static let mostFailures = 40

  let loops: LoopContext
  let client: any ACMEClient

  func run() async {
    var asked: [IngressCertificate.ID: Timestamp] = [:]
    await LeaderLoop("watch-certificates", in: loops).run {
      let planner = OrderPlanner(loops.store.view, now: loops.store.now())
      guard let settings = planner.view.cluster?.ingress else { return .again(after: Self.lookupInterval) }
      asked = asked.filter { planner.now - $0.value < Self.renewalInterval }
      for certificate in planner.view.certificates where planner.isWanted(certificate) && !certificate.isOrdering {
        try await followAddresses(of: certificate)
        guard let issued = certificate.issued, issued.server == settings.acmeServer, asked[certificate.id] == nil
        else { continue }
        asked[certificate.id] = planner.now
        try await followRenewalTime(of: certificate.id, issued, settings)
      }
      return .again(after: Self.lookupInterval)
    }
  }

  private func followAddresses(of certificate: IngressCertificate) async throws {
    guard let failure = certificate.failure, failure.dependsOnAddress, failure.count <= Self.mostFailures,
      !certificate.isRequested, let addresses = await client.addresses(of: certificate.names), !addresses.isEmpty,
      addresses != failure.addresses
    else { return }
    try await loops.store.update(in: loops.term) { transaction in
      guard var stored = transaction.view.certificates[certificate.id], stored.failure == failure, !stored.isOrdering
      else { return }
      stored.isRequested = true
      try transaction.put(stored)
    }
  }

  private func followRenewalTime(
    of id: IngressCertificate.ID, _ issued: IssuedCertificate, _ settings: IngressSettings
  ) async throws {
    guard let first = try? CertificateBundle.documents(in: Array(issued.chain.utf8), what: "").first,
      let leaf = try? Certificate(pemDocument: first),
      let authority = try? leaf.extensions.authorityKeyIdentifier?.keyIdentifier
    else { return }
    let query = RenewalQuery(authorityKeyID: Array(authority), serial: Array(leaf.serialNumber.bytes))
    guard let time = await client.renewalTime(query, at: settings), time != issued.renewAt else { return }
    try await loops.store.update(in: loops.term) { transaction in
      guard var stored = transaction.view.certificates[id], stored.issued?.serial == issued.serial else { return }
      stored.issued?.renewAt = time
      try transaction.put(stored)
    }
  }
}
