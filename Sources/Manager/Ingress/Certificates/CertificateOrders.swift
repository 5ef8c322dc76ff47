import ClusterModel
import ClusterSecurity
import ClusterStore
import Crypto
import Lego
import ManagerCore

/// An order that has been recorded in the store, and may now be sent to the ACME server.
struct StartedOrder: Sendable {
  let certificate: IngressCertificate
  let settings: IngressSettings
  let account: ACMEAccount
  let inputs: String
  var wasRequested = false
  /// See `OrderFailure.addresses`.
  var addresses: String?
}

/// The store transactions that the leader runs before and after it orders a certificate.
enum CertificateOrders {
  /// Updates the ACME account and the list of certificates to match the plan. Writes nothing if they already do.
  /// - Parameter running: the orders that this leader is running. Any other open order was interrupted.
  static func reconcileCertificates(
    running: Set<IngressCertificate.ID>, sealer: SecretSealer, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    for var certificate in transaction.view.certificates
    where certificate.isOrdering && !running.contains(certificate.id) {
      certificate.fail(OrderError(.interrupted), inputs: transaction.view.orderInputs(of: certificate), at: now)
      try transaction.put(certificate)
    }
    guard transaction.view.needsCertificates else { return }
    // A new email address needs a new account, because lego cannot change an account's contact.
    if let settings = transaction.view.cluster?.ingress, transaction.view.acmeAccount?.email != settings.email {
      try setAccountKey(P256.Signing.PrivateKey(), email: settings.email, sealer: sealer, in: &transaction)
    }
    try clampOrderTimes(to: now, in: &transaction)
    // Once a wrong ACME server URL is corrected, clear the failure, or an existing certificate would be ordered again.
    for var certificate in transaction.view.certificates where certificate.failure?.knownCause == .acmeServer {
      guard certificate.failure?.inputs != transaction.view.orderInputs(of: certificate) else { continue }
      certificate.failure = nil
      try transaction.put(certificate)
    }
    let planner = OrderPlanner(transaction.view, now: now)
    for certificate in planner.obsolete { try transaction.remove(certificate) }
    for name in planner.missing {
      try transaction.put(IngressCertificate(id: .random(), names: [name], source: .automatic))
    }
    let due = OrderPlanner(transaction.view, now: now).duePrivateCertificates.prefix(20)
    if due.isEmpty { return }
    let issuer = try PrivateIssuer(for: due.flatMap(\.names), sealer: sealer, now: now, in: &transaction)
    for var certificate in due {
      certificate.issued = try issuer.issue(for: certificate.names).sealed(by: sealer, in: transaction.view, now: now)
      certificate.issued?.server = PrivateAuthority.server
      certificate.failure = nil
      certificate.isRequested = false
      try transaction.put(certificate)
    }
  }

  /// Records the start of the due orders. Each order counts as failed until its result is stored, so that crashes
  /// cannot bypass the rate limits.
  static func startOrders(
    proxiesAnswer: Bool, hasLego: Bool, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [StartedOrder] {
    guard let settings = transaction.view.cluster?.ingress else { return [] }
    var started: [StartedOrder] = []
    let planner = OrderPlanner(transaction.view, now: now)
    for var certificate in planner.ordersToStart(proxiesAnswer: proxiesAnswer, hasLego: hasLego) {
      guard var account = transaction.view.acmeAccount else { break }
      certificate.isOrdering = true
      let wasRequested = exchange(&certificate.isRequested, with: false)
      account.orders.removeAll { !OrderLimits.stillCounts($0, at: now) }
      account.orders.append(.init(names: certificate.names.sorted(), server: settings.acmeServer, startedAt: now))
      try transaction.put(certificate)
      try transaction.put(account)
      let inputs = transaction.view.orderInputs(of: certificate)
      started.append(
        StartedOrder(
          certificate: certificate, settings: settings, account: account, inputs: inputs, wasRequested: wasRequested))
    }
    return started
  }

  /// Stores an order's result. Safe to repeat.
  static func finish(
    _ order: StartedOrder, with result: Result<IssuedCertificate, OrderError>, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    let stored = transaction.view.certificates[order.certificate.id]
    if stored?.isOrdering == false { return }
    let names = order.certificate.names.sorted()
    if var account = transaction.view.acmeAccount, let index = account.orders.lastIndex(where: { $0.names == names }) {
      switch result {
      case .success(let issued): account.orders[index].lifetime = issued.lifetime
      case .failure(let error):
        // These failures happen before the server validates anything, so they do not count towards the rate limits.
        let uncounted: [OrderError.Cause] = [
          .legoMissing, .secret, .acmeServer, .dnsProvider, .unknownProvider, .unresolved,
        ]
        if uncounted.contains(error.cause) { account.orders.remove(at: index) }
      }
      try transaction.put(account)
    }
    guard var certificate = stored else { return }
    certificate.isOrdering = false
    switch result {
    case _ where certificate.source == .imported: break
    case .success(let issued):
      certificate.issued = issued
      certificate.failure = nil
      if order.inputs == transaction.view.orderInputs(of: certificate) { certificate.isRequested = false }
    case .failure(let error):
      certificate.fail(error, inputs: order.inputs, at: now)
      certificate.failure?.addresses = order.addresses
    }
    try transaction.put(certificate)
  }

  static func setAccountKey(
    _ key: P256.Signing.PrivateKey, email: String, sealer: SecretSealer, in transaction: inout StoreTransaction
  ) throws {
    var account = transaction.view.acmeAccount ?? ACMEAccount(id: ACMEAccount.ID("account"))
    account.email = email
    account.thumbprint = key.publicKey.thumbprint
    account.sealedKey = try sealer.keys().shared(in: transaction.view).seal(
      Array(try key.sec1PEM.utf8), for: .acmeAccountKey)
    try transaction.put(account)
  }

  /// Resets timestamps that a fast clock stored in the future, which would otherwise delay orders until then.
  private static func clampOrderTimes(to now: Timestamp, in transaction: inout StoreTransaction) throws {
    let latest = now + .seconds(60)
    for var certificate in transaction.view.certificates where (certificate.failure?.lastAt ?? now) > latest {
      certificate.failure?.lastAt = now
      try transaction.put(certificate)
    }
    guard var account = transaction.view.acmeAccount, account.orders.contains(where: { $0.startedAt > latest }) else {
      return
    }
    for index in account.orders.indices { account.orders[index].startedAt = min(account.orders[index].startedAt, now) }
    try transaction.put(account)
  }
}

extension IngressCertificate {
  fileprivate mutating func fail(_ error: OrderError, inputs: String, at now: Timestamp) {
    var next = failure ?? OrderFailure(since: now)
    // Reset the backoff if earlier orders never reached the ACME server, and this order failed for another reason.
    let wasBlocked = [.legoMissing, .acmeServer].contains(next.knownCause) && next.knownCause != error.cause
    next.count = next.inputs == inputs && !wasBlocked ? next.count + 1 : 1
    next.cause = error.cause.rawValue
    next.detail = error.detail
    next.lastAt = now
    next.inputs = inputs
    failure = next
    isOrdering = false
  }
}
