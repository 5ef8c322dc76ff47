import ClusterModel
import ClusterStore
import Lego
import Testing
import WarrenProto

@testable import Ingress
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

@Suite struct OrderPlannerTests {
  private let site: CertificateSite
  private let app = CertificateSite.app

  init() throws { site = try CertificateSite() }

  @Test func aCertificateIsOrderedOnceAndRenewedAtTwoThirdsOfItsLifetime() throws {
    try site.run()
    let index = site.view.index
    try site.run(hours: 60 * 24 - 1)
    #expect(site.orders.count == 1 && site.view.index == index)
    #expect(site.served == [app] && site.conditions.isEmpty)
    try site.run(hours: 1)
    #expect(site.orders.count == 2)
  }

  @Test func anACMEOrderWaitsForTheIngressProxiesOnlyIfItUsesAnHTTPChallenge() throws {
    try site.add("*.example.org")
    #expect(try site.start(proxiesAnswer: false).map(\.certificate.name) == ["*.example.org"])
    var gate = ChallengeGate()
    for _ in 0..<100 { gate.observe(site.view, connected: [], after: .seconds(2)) }
    #expect(!gate.isOpen)
    for pass in 0..<4 {
      gate.observe(site.view, connected: ["n1"], after: .seconds(2))
      #expect(gate.isOpen == (pass == 3))
    }
    try site.stack.enableIngress { $0.email = "b@example.com" }
    try site.run()
    gate.observe(site.view, connected: ["n1"], after: .seconds(2))
    #expect(!gate.isOpen, "the proxies need the new account's thumbprint")
  }

  @Test(arguments: [OrderError.Cause.dns, .port80, .interrupted])
  func failedOrdersBackOffAndStillAllowAManualRenewal(cause: OrderError.Cause) throws {
    site.failure = cause
    try site.run(hours: 0.9, steps: 100)
    #expect(site.orders.count == 4 && site.conditions.map(\.severity) == [.critical])
    site.failure = nil
    try site.renew()
    try site.run()
    #expect(try site.state() == "valid")
    #expect(site.conditions.isEmpty)
  }

  @Test func failingCertificateOrdersAreLimitedToFiveAnHourDespiteManualRetries() throws {
    site.failure = .dns
    for pass in 0..<40 {
      try site.run(hours: 0.1, steps: 2)
      if pass % 2 == 0 { try site.delete() } else { try? site.renew() }
    }
    #expect(site.orders.count >= 15)
    for (first, sixth) in zip(site.orders, site.orders.dropFirst(5)) { #expect(sixth - first >= .seconds(3600)) }
  }

  @Test func aSixthCertificateForTheSameNameInAWeekIsRefused() throws {
    try site.run()
    for _ in 0..<4 {
      try site.renew()
      try site.run(hours: 24)
    }
    #expect(site.refusal(site.renew).contains("rate limits; try again at 2027-01-22"))
    try site.run(hours: 72)
    try site.renew()
  }

  @Test func certificatesThatLastOneDayAreRenewedInTime() throws {
    site.days = 1
    try site.run(hours: 160, steps: 40)
    #expect(site.orders.count == 10 && site.conditions.isEmpty)
  }

  @Test func aFailingRenewalWarnsAndBecomesCriticalAtExpiry() throws {
    try site.run()
    site.failure = .port80
    for (days, expected) in [(61.0, "failed warning"), (15, "expiring warning"), (15, "expired critical")] {
      try site.run(hours: days * 24)
      let condition = try #require(site.conditions.first)
      #expect("\(condition.kind) \(condition.severity)" == "certificate-\(expected)")
      #expect(condition.summary.contains("port 80") && condition.services == ["web"])
    }
  }

  @Test func anUnusedCertificateIsKeptUntilItExpires() throws {
    try site.run()
    try site.publish()
    try site.run(hours: 24)
    #expect(try site.state() == "unused")
    try site.publish(app)
    try site.run()
    #expect(try site.state() == "valid")
    try site.publish()
    try site.run(hours: 90 * 24)
    #expect(site.orders.count == 1 && site.view.certificates.isEmpty)
  }

  @Test func changingToANonStagingACMEServerReplacesCertificates() throws {
    try site.run()
    try site.stack.enableIngress { $0.email = "b@example.com" }
    try site.stack.enableIngress { $0.acmeServer = "https://staging.test/dir" }
    try site.run()
    #expect(site.orders.count == 1)
    try site.stack.enableIngress { $0.acmeServer = "https://production.test/dir" }
    try site.run()
    #expect(site.orders.count == 2)
  }

  @Test func correctingAMistypedACMEServerDoesNotReplaceAValidCertificate() throws {
    try site.run()
    try site.stack.enableIngress { $0.acmeServer = "https://ca.test/dri" }
    site.failure = .acmeServer
    try site.run()
    try site.stack.enableIngress { $0.acmeServer = "https://ca.test/dir" }
    try site.run(hours: 1)
    #expect(site.orders.count == 2 && site.conditions.isEmpty)
  }

  @Test func aWildcardCertificateReplacesPerHostCertificatesOneSubdomainLevelDeep() throws {
    try site.run()
    try site.add("*.example.com")
    try site.publish(app, "new.example.com", "a.b.example.com", "*.example.org")
    #expect(site.served == [app])
    try site.run()
    #expect(site.served == ["*.example.com", "a.b.example.com"] && site.orders.count == 3)
    #expect(site.conditions.map(\.kind) == ["certificate-missing"])
    try site.add("*.example.com")
    try site.run()
    #expect(site.orders.count == 3)
  }

  @Test func aCertificateOrderIsRetriedAsSoonAsTheMissingLegoBinaryIsInstalled() throws {
    site.failure = .legoMissing
    try site.run(hours: 1, steps: 20)
    #expect(site.conditions.first?.summary.contains("lego is not installed") == true)
    #expect(site.view.acmeAccount?.orders == [])
    site.failure = nil
    try site.run()
    #expect(site.served == [app])
  }

  @Test(arguments: [-400, 400]) func clockSkewIsReportedAndDoesNotTriggerANewCertificateOrder(days: Int) throws {
    site.skew = .seconds(days * 86_400)
    try site.run(hours: 48)
    #expect(site.orders.count == 1 && site.conditions.map(\.kind) == ["certificate-clock"])
    site.stack.cluster.jump(to: site.now + site.skew * -1)
    site.skew = .zero
    #expect(site.conditions.isEmpty)
    try site.run(hours: 60 * 24)
    #expect(site.orders.count == 2)
  }

  @Test func aFailedCertificateOrderIsStillRetriedAfterTheClockIsSetBack() throws {
    site.failure = .dns
    try site.run(hours: 1, steps: 20)
    site.stack.cluster.jump(to: site.now + .seconds(-400 * 86_400))
    site.failure = nil
    try site.run(hours: 2)
    #expect(site.served == [app])
  }

  @Test func updatingTheDNSSecretRetriesAFailedACMEOrderAndASecretInUseCannotBeDeleted() throws {
    try site.add(app)
    site.failure = .dnsProvider
    try site.run(hours: 24, steps: 6)
    site.failure = nil
    try site.setSecret("A_TOKEN=two")
    try site.run()
    #expect(site.served == [app])
    try site.stack.delete("keys")
    let secret = try site.view.findSecret(.secret, "dns")
    #expect(
      site.refusal { try site.update { try SecretRules.delete(secret, in: &$0) } }.contains("renew certificate \(app)"))
  }

  @Test func addingACertificateWithAnInvalidProviderOrNameIsRefused() {
    #expect(site.refusal { try site.add(app, provider: "exec") }.contains("runs a program"))
    #expect(site.refusal { try site.add(app, provider: "--http") }.contains("not a code"))
    #expect(site.refusal { try site.add("*.example.com", app) }.contains("already covers"))
    #expect(site.refusal { try site.add("a.example.com,b.example.com") }.contains("not valid"))
    #expect(site.view.certificates.isEmpty)
  }
}
