import ClusterModel
import ClusterSecurity
import ClusterStore
import Crypto
import Lego
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Ingress
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

@Suite struct CertificateLoopTests {
  private struct Client: ACMEClient {
    let isInstalled = true
    let orders: NIOLockedValueBox<[LegoOrder]>
    let now: Timestamp
    /// Supplies the result of the first order. Nil means that the order succeeds as usual.
    let first: @Sendable () async throws -> OrderResult?

    func order(_ order: LegoOrder) async throws -> OrderResult {
      orders.withLockedValue { $0.append(order) }
      if orders.withLockedValue(\.count) == 1, let result = try await first() { return result }
      let made = try TestCertificate(order.names, from: now)
      return .issued(chain: made.pem, key: made.key)
    }
  }

  private let clock = ManualClock()
  private let orders = NIOLockedValueBox<[LegoOrder]>([])
  private let sealer = SecretSealer { [keys = SealingKeyring()] in keys }
  private let store: ClusterStore
  private let log: InstantLog

  init() async throws {
    let clock = clock
    store = ClusterStore(now: { clock.timestamp })
    log = InstantLog(store: store)
    var cluster = Cluster(id: "c")
    cluster.ingress = IngressSettings(email: "a@example.com")
    cluster.ingress?.acmeServer = "https://ca.test/dir"
    let secret = ClusterSecret(id: "s", name: "dns")
    let value = try sealer.seal(Array("A_KEY=1".utf8), as: secret, in: store.view)
    try await store.update { try $0.put(cluster) }
    try await store.update { try SecretRules.put(secret, value: value, in: &$0) }
    try await add(provider: "one")
  }

  private func add(provider: String) async throws {
    var dns = DNSChallenge(provider: provider)
    dns.secret = "dns"
    _ = try await store.update {
      try CertificateChanges.addCertificate(names: ["a.example.com"], dns: dns, sealer: sealer, in: &$0)
    }
  }

  /// Runs the loop until the certificate is stored.
  private func lead(
    each pass: () -> Void = {}, first: @escaping @Sendable () async throws -> OrderResult?
  ) async throws -> [LegoOrder] {
    let loop = CertificateLoop(
      loops: LoopContext(store: store, clock: clock, logger: APIFixture.logger),
      sealer: sealer, client: Client(orders: orders, now: store.now(), first: first),
      connected: { [] })
    let task = Task { await loop.run() }
    defer { task.cancel() }
    try await eventually("a certificate") {
      pass()
      clock.advance(by: CertificateLoop.step)
      return store.view.certificates.first?.issued != nil
    }
    return orders.withLockedValue { $0 }
  }

  @Test func aFailedWriteOfAnIssuedCertificateIsRetriedWithoutANewOrder() async throws {
    let made = try await lead {
      // The second sleeper is the order, after its write has failed.
      if clock.sleepers == 2 { log.fail(with: nil) }
    } first: {
      log.fail(with: WarrenError(.resourceExhausted, "the disk is full"))
      return nil
    }
    #expect(made.map(\.variables) == [["A_KEY": "1"]])
  }

  @Test func changingTheDNSProviderCancelsTheRunningACMEOrderAndStartsANewOrder() async throws {
    let made = try await lead(first: {
      try await add(provider: "two")
      try await ManualClock().sleep(for: .seconds(1))
      return nil
    })
    #expect(made.map(\.dns?.provider) == ["one", "two"])
  }

  @Test func anACMEAccountRegisteredByLegoIsStoredAndReused() async throws {
    let key = P256.Signing.PrivateKey()
    let made = try await lead(first: { [pem = key.pemRepresentation] in .registered(accountKey: pem) })
    let used = try P256.Signing.PrivateKey(pemRepresentation: try #require(made.last).accountKey)
    #expect(used.publicKey.thumbprint == key.publicKey.thumbprint)
    #expect(store.view.acmeAccount?.thumbprint == key.publicKey.thumbprint)
  }
}
