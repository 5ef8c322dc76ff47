import ClusterModel
import ClusterStore
import Lego
import Testing
import WarrenProto

@testable import Conditions
@testable import Ingress
@testable import ManagerTestKit

/// An ingress whose orders are answered at once. Nothing but the store lasts from one pass to the next, as if each had
/// a new leader.
final class CertificateSite {
  static let app = "app.example.com"

  var stack: StackFixture
  /// The cause with which orders fail; nil if they succeed.
  var failure: OrderError.Cause?
  var days = 90.0
  /// How far the leader's clock is ahead of the server's.
  var skew = Duration.zero
  private(set) var orders: [Timestamp] = []

  var view: StoreView { stack.view }
  var now: Timestamp { stack.cluster.now }
  var conditions: [Condition] { HTTPSConditions.find(ConditionInputs(view: view, now: now)) }

  /// The first name of each certificate that the proxies get.
  var served: [String] {
    CertificateQueries.certificateRecords(sealer: stack.sealer, in: stack.view).compactMap { record -> String? in
      if case .certificate(let served) = record { view.certificates[Identifier(served.id)]?.name } else { nil }
    }.sorted()
  }

  init() throws {
    stack = try StackFixture()
    stack.cluster.jump(to: Timestamp(seconds: 1_800_000_000))
    try stack.enableIngress()
    try publish(Self.app)
  }

  func publish(_ names: String...) throws {
    try stack.publish(StackFixture.service("web") { $0.https = names.map { HTTPSName(host: $0, port: 80) } })
  }

  @discardableResult
  func update<Result>(_ body: (inout StoreTransaction) throws -> Result) throws -> Result {
    var cluster = stack.cluster
    defer { stack.cluster = cluster }
    return try cluster.update(body)
  }

  func start(proxiesAnswer: Bool = true) throws -> [StartedOrder] {
    try update { try CertificateOrders.reconcileCertificates(running: [], sealer: stack.sealer, now: now, in: &$0) }
    return try update {
      try CertificateOrders.startOrders(
        proxiesAnswer: proxiesAnswer, hasLego: failure != .legoMissing, now: now, in: &$0)
    }
  }

  func finish(_ order: StartedOrder) throws {
    if let failure {
      return try update { try CertificateOrders.finish(order, with: .failure(OrderError(failure)), now: now, in: &$0) }
    }
    let made = try TestCertificate(order.certificate.names, from: now + skew * -1, days: days)
    let bundle = try CertificateBundle(chain: Array(made.pem.utf8), key: Array(made.key.utf8))
    var issued = try bundle.sealed(by: stack.sealer, in: view, now: now)
    issued.server = order.settings.acmeServer
    try update { try CertificateOrders.finish(order, with: .success(issued), now: now, in: &$0) }
  }

  /// Advances the time in equal steps, and runs the due orders at each.
  func run(hours: Double = 0, steps: Int = 4) throws {
    for _ in 0..<steps {
      stack.cluster.jump(to: now + .seconds(hours * 3600) / steps)
      for order in try start() {
        orders.append(now)
        // An interrupted order is never finished, as if its leader had been killed.
        if failure != .interrupted { try finish(order) }
      }
    }
  }

  func state(_ name: String = app) throws -> String {
    try CertificateQueries.certificateStatus(name, now: now, in: view).state
  }
  func renew() throws { try update { try CertificateChanges.requestOrder(of: Self.app, now: now, in: &$0) } }

  func delete(_ name: String = app, force: Bool = false) throws {
    try update { try CertificateChanges.deleteCertificate(name, force: force, now: now, in: &$0) }
  }

  func setSecret(_ text: String) throws {
    try stack.deploy(.init(name: "keys", services: [StackFixture.service("idle")], secrets: ["dns": text]))
  }

  func add(_ names: String..., provider: String = "httpreq") throws {
    if view.secret(.secret, named: "dns") == nil { try setSecret("A_TOKEN=one") }
    var dns = DNSChallenge(provider: provider)
    dns.secret = "dns"
    try update { try CertificateChanges.addCertificate(names: names, dns: dns, sealer: stack.sealer, in: &$0) }
  }

  @discardableResult
  func importing(_ chain: String, key: String) throws -> [String] {
    try update {
      try CertificateChanges.importCertificate(
        chain: Array(chain.utf8), key: Array(key.utf8), sealer: stack.sealer, now: now, in: &$0
      ).warnings
    }
  }

  func importing(names: String..., age: Double = 0) throws {
    let made = try TestCertificate(names, from: now + .seconds(-age * 86_400))
    try importing(made.pem, key: made.key)
  }

  /// The message of the error; empty if there is none.
  func refusal(_ body: () throws -> Void) -> String {
    do { try body() } catch { return (error as? WarrenError)?.message ?? "" }
    return ""
  }
}
