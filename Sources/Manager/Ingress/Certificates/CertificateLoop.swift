package import ClusterModel
import ClusterSecurity
import ClusterStore
import Crypto
package import Lego
import Logging
package import ManagerCore

/// The leader's loop that places the certificate orders that `OrderPlanner` chooses.
package actor CertificateLoop {
  static let step = Duration.seconds(2)

  private let loops: LoopContext
  private let sealer: SecretSealer
  private let client: any ACMEClient
  private let connected: @Sendable () async -> Set<NodeID>
  private nonisolated var store: ClusterStore { loops.store }
  private var gate = ChallengeGate()
  private var running: Set<IngressCertificate.ID> = []

  /// - Parameter connected: the workers that have a session.
  package init(
    loops: LoopContext, sealer: SecretSealer, client: any ACMEClient,
    connected: @escaping @Sendable () async -> Set<NodeID>
  ) {
    self.loops = loops
    self.sealer = sealer
    self.client = client
    self.connected = connected
  }

  /// Runs until cancelled.
  package func run() async {
    try? await loops.clock.sleep(for: Self.step)
    await withDiscardingTaskGroup { group in
      group.addTask { await CertificateWatch(loops: self.loops, client: self.client).run() }
      await LeaderLoop("order-certificates", in: loops).run {
        for order in try await plan() {
          running.insert(order.certificate.id)
          group.addTask { await self.perform(self.lookedUp(order)) }
        }
        return .tick(every: Self.step)
      }
    }
  }

  private func plan() async throws -> [StartedOrder] {
    if !store.view.needsCertificates, store.view.acmeAccount == nil { return [] }
    try await store.update(in: loops.term) {
      try CertificateOrders.reconcileCertificates(running: running, sealer: sealer, now: store.now(), in: &$0)
    }
    let nodes = await connected()
    gate.observe(store.view, connected: nodes, after: Self.step)
    // Start no order until finished orders have left `running`. A stale entry there would be mistaken for a new order
    // of the same certificate.
    if running.contains(where: { store.view.certificates[$0]?.isOrdering != true }) { return [] }
    let hasLego = client.isInstalled
    return try await store.update(in: loops.term) {
      try CertificateOrders.startOrders(proxiesAnswer: gate.isOpen, hasLego: hasLego, now: store.now(), in: &$0)
    }
  }

  private func lookedUp(_ order: StartedOrder) async -> StartedOrder {
    var order = order
    if order.certificate.dns == nil { order.addresses = await client.addresses(of: order.certificate.names) }
    return order
  }

  private func perform(_ order: StartedOrder) async {
    defer { running.remove(order.certificate.id) }
    var fields: Logger.Metadata = ["name": "\(order.certificate.name)"]
    loops.logger.info("certificate.ordering", metadata: fields)
    let result: Result<IssuedCertificate, OrderError>
    do {
      // Fail an order for an unresolvable name only on the first two attempts: public DNS may differ from the leader's.
      let isEarly = order.certificate.issued == nil && order.certificate.failure?.count ?? 0 < 2 && !order.wasRequested
      if order.addresses == "", isEarly { throw OrderError(.unresolved) }
      result = .success(try await withCancellation(when: { await self.obsolete(order) }, { try await self.get(order) }))
    } catch {
      if Task.isCancelled { return }
      result = .failure(error as? OrderError ?? OrderError(.other, "\(error)"))
    }
    // Retry until the result is stored, because a lost certificate would have to be ordered again.
    await LeaderLoop("store-certificate", of: order.certificate.name, in: loops, retryDelay: Self.step).run {
      try await store.update(in: loops.term) {
        try CertificateOrders.finish(order, with: result, now: store.now(), in: &$0)
      }
      return .done
    }
    if Task.isCancelled { return }
    guard case .failure(let error) = result else {
      return loops.logger.notice("certificate.issued", metadata: fields)
    }
    fields["cause"] = "\(error.cause.rawValue)"
    loops.logger.warning("certificate.not-issued", metadata: fields)
  }

  /// Waits until the order is obsolete: its certificate has been deleted, or the certificate's settings have changed.
  private nonisolated func obsolete(_ order: StartedOrder) async -> any Error {
    _ = await store.until([.certificate, .cluster, .acmeAccount, .secret]) { view in
      view.certificates[order.certificate.id].map(view.orderInputs) != order.inputs
    }
    return OrderError(.interrupted)
  }

  private nonisolated func get(_ order: StartedOrder) async throws -> IssuedCertificate {
    let key = String(decoding: try sealer.keys().open(order.account.sealedKey, for: .acmeAccountKey), as: UTF8.self)
    var request = LegoOrder(names: order.certificate.names, settings: order.settings, accountKey: key)
    request.dns = order.certificate.dns
    do {
      if let dns = request.dns { request.variables = try sealer.variables(of: dns, in: store.view) }
    } catch let error as WarrenError {
      throw OrderError(.secret, error.message)
    }
    switch try await client.order(request) {
    case .issued(let chain, let key):
      let bundle = try CertificateBundle(chain: Array(chain.utf8), key: Array(key.utf8))
      var issued = try bundle.sealed(by: sealer, in: store.view, now: store.now())
      guard Set(issued.names).isSuperset(of: request.names) else {
        throw OrderError(.other, "the server issued a certificate for other names: \(issued.names.abridgedList)")
      }
      issued.server = order.settings.acmeServer
      return issued
    case .registered(let accountKey):
      let key = try P256.Signing.PrivateKey(pemRepresentation: accountKey)
      try await store.update(in: loops.term) {
        try CertificateOrders.setAccountKey(key, email: order.settings.email, sealer: sealer, in: &$0)
      }
      throw OrderError(.interrupted)
    }
  }
}
