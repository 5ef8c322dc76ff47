import ClusterModel
import ClusterStore
import Testing

@testable import Ingress
@testable import ManagerTestKit

@Suite struct DashboardCertificateTests {
  private let site: CertificateSite

  init() throws { site = try CertificateSite() }

  private var servedNames: [String]? { DashboardCertificate.served(in: site.view)?.names }

  private func enable(host: String, withIngress: Bool) throws {
    try site.update { transaction in
      var cluster = try #require(transaction.view.cluster)
      cluster.dashboard = DashboardSettings(sealedKeys: [])
      cluster.dashboard?.host = host
      if !withIngress { cluster.ingress = nil }
      try transaction.put(cluster)
    }
  }

  @Test(arguments: [("", DashboardSettings.fallbackName), ("nas.lan", "nas.lan")])
  func theDashboardsPrivateCertificateRenewsWithoutTheIngress(host: String, name: String) throws {
    try enable(host: host, withIngress: false)
    try site.run(hours: 3 * 365 * 24, steps: 12)
    #expect(servedNames == [name] && site.orders.isEmpty && site.conditions.isEmpty)
    #expect(try #require(DashboardCertificate.served(in: site.view)).notAfter > site.now)
  }

  @Test func aPublicHostUsesTheFallbackCertificateUntilItsOrderSucceeds() throws {
    try enable(host: "warren.example.com", withIngress: true)
    site.failure = .port80
    try site.run()
    #expect(servedNames == [DashboardSettings.fallbackName])
    #expect(site.conditions.contains { $0.subject.name == "warren.example.com" })
    site.failure = nil
    try site.run(hours: 24)
    #expect(servedNames == ["warren.example.com"] && DashboardCertificate.warning(in: site.view) == nil)
  }

  @Test func aPublicDashboardHostNameWithoutIngressWarnsUntilACertificateIsImported() throws {
    try enable(host: "warren.example.com", withIngress: false)
    try site.run()
    #expect(DashboardCertificate.warning(in: site.view)?.contains("warren certificate import") == true)
    try site.importing(names: "*.example.com")
    #expect(servedNames == ["*.example.com"] && DashboardCertificate.warning(in: site.view) == nil)
  }
}
