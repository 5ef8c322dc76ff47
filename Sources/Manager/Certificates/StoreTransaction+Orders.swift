import ClusterModel
import ClusterSecurity
import ClusterStore
import Crypto
import Lego

/// An order that has been stored and may now be made.
struct StartedOrder: Sendable {
  let certificate: IngressCertificate
  let settings: IngressSettings
  let account: ACMEAccount
  let inputs: String
}

/// The leader's writes around orders.
extension StoreTransaction {
  /// Brings the account and the list of certificates in line with the plan. It writes nothing if they are.
  /// - Parameter running: the orders of this leader. Any other was interrupted.
  mutating func reconcileCertificates(
    running: Set<IngressCertificate.ID>, sealer: SecretSealer, now: Timestamp
  ) throws {
    for var certificate in view.certificates where certificate.isOrdering && !running.contains(certificate.id) {
      certificate.fail(OrderError(.interrupted), inputs: view.orderInputs(of: certificate), at: now)
      try put(certificate)
    }
    guard let settings = view.cluster?.ingress else { return }
    // lego cannot change the contact of an account.
    if view.acmeAccount?.email != settings.email {
      try setAccountKey(P256.Signing.PrivateKey(), email: settings.email, sealer: sealer)
    }
    try clampOrderTimes(to: now)
    // After a mistyped server is corrected, a certificate of the right one needs no order.
    for var certificate in view.certificates where certificate.failure?.knownCause == .acmeServer {
      guard certificate.failure?.inputs != view.orderInputs(of: certificate) else { continue }
      certificate.failure = nil
      try put(certificate)
    }
    let planner = OrderPlanner(view, now: now)
    for certificate in planner.obsolete { try remove(certificate) }
    for name in planner.missing { try put(IngressCertificate(id: .random(), names: [name], source: .automatic)) }
  }

  /// Each order counts as a failure until its result is stored, so a crash cannot get around the limits.
  mutating func startOrders(proxiesAnswer: Bool, hasLego: Bool, now: Timestamp) throws -> [StartedOrder] {
    guard let settings = view.cluster?.ingress else { return [] }
    var started: [StartedOrder] = []
    for var certificate in OrderPlanner(view, now: now).ordersToStart(proxiesAnswer: proxiesAnswer, hasLego: hasLego) {
      guard var account = view.acmeAccount else { break }
      certificate.isOrdering = true
      certificate.isRequested = false
      account.orders.removeAll { !OrderLimits.stillCounts($0, at: now) }
      account.orders.append(.init(names: certificate.names.sorted(), server: settings.acmeServer, startedAt: now))
      try put(certificate)
      try put(account)
      let inputs = view.orderInputs(of: certificate)
      started.append(StartedOrder(certificate: certificate, settings: settings, account: account, inputs: inputs))
    }
    return started
  }

  /// Safe to repeat.
  mutating func finish(
    _ order: StartedOrder, with result: Result<IssuedCertificate, OrderError>, now: Timestamp
  ) throws {
    let stored = view.certificates[order.certificate.id]
    if stored?.isOrdering == false { return }
    let names = order.certificate.names.sorted()
    if var account = view.acmeAccount, let index = account.orders.lastIndex(where: { $0.names == names }) {
      switch result {
      case .success(let issued): account.orders[index].lifetime = issued.lifetime
      case .failure(let error):
        // These end before the server validates anything.
        let uncounted: [OrderError.Cause] = [.legoMissing, .secret, .acmeServer, .dnsProvider]
        if uncounted.contains(error.cause) { account.orders.remove(at: index) }
      }
      try put(account)
    }
    guard var certificate = stored else { return }
    certificate.isOrdering = false
    switch result {
    case _ where certificate.source == .imported: break
    case .success(let issued):
      certificate.issued = issued
      certificate.failure = nil
      if order.inputs == view.orderInputs(of: certificate) { certificate.isRequested = false }
    case .failure(let error): certificate.fail(error, inputs: order.inputs, at: now)
    }
    try put(certificate)
  }

  mutating func setAccountKey(_ key: P256.Signing.PrivateKey, email: String, sealer: SecretSealer) throws {
    var account = view.acmeAccount ?? ACMEAccount(id: ACMEAccount.ID("account"))
    account.email = email
    account.thumbprint = key.publicKey.thumbprint
    account.sealedKey = try sealer.keys().shared(in: view).seal(Array(try key.sec1PEM.utf8), for: .acmeAccountKey)
    try put(account)
  }

  /// A time from a clock that was ahead would hold orders back until it is reached.
  private mutating func clampOrderTimes(to now: Timestamp) throws {
    let latest = now + .seconds(60)
    for var certificate in view.certificates where (certificate.failure?.lastAt ?? now) > latest {
      certificate.failure?.lastAt = now
      try put(certificate)
    }
    guard var account = view.acmeAccount, account.orders.contains(where: { $0.startedAt > latest }) else { return }
    for index in account.orders.indices { account.orders[index].startedAt = min(account.orders[index].startedAt, now) }
    try put(account)
  }
}

extension IngressCertificate {
  fileprivate mutating func fail(_ error: OrderError, inputs: String, at now: Timestamp) {
    var next = failure ?? OrderFailure(since: now)
    // A new cause starts the backoff again if the old one kept orders from reaching the server.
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
