import ClusterModel
import Foundation
import Testing
@_spi(FixedExpiryValidationTime) import X509

@testable import Ingress
@testable import ManagerTestKit

@Suite struct PrivateNameTests {
  private let site: CertificateSite

  init() throws { site = try CertificateSite() }

  private var root: Certificate {
    get throws { try Certificate(pemEncoded: #require(site.view.cluster?.privateAuthority).certificate) }
  }

  private func isTrusted(_ chain: String, by root: Certificate) async throws -> Bool {
    let time = Date(timeIntervalSince1970: (site.now - .epoch) / .seconds(1))
    let roots = CertificateStore([root])
    var verifier = Verifier(rootCertificates: roots) { RFC5280Policy(fixedExpiryValidationTime: time) }
    let result = await verifier.validate(leaf: try Certificate(pemEncoded: chain), intermediates: CertificateStore())
    if case .validCertificate = result { return true }
    return false
  }

  @Test func privateHostNamesGetCertificatesWithoutAnACMEOrder() async throws {
    try site.publish("nas.lan", "nas", "*.apps.internal")
    try site.run()
    #expect(site.orders.isEmpty && site.conditions.isEmpty)
    #expect(site.served == ["*.apps.internal", "nas", "nas.lan"])
    for certificate in site.view.certificates {
      #expect(try await isTrusted(#require(certificate.issued).chain, by: root))
    }
  }

  @Test(arguments: ["bank.example.com", "www.app", "lan.example.com"])
  func aCertificateFromThePrivateCAIsInvalidForAPublicHostName(_ name: String) async throws {
    let bundle = try site.update {
      try PrivateIssuer(for: ["app"], sealer: site.stack.sealer, now: site.now, in: &$0).issue(for: [name])
    }
    let chain = try bundle.sealed(by: site.stack.sealer, in: site.view, now: site.now).chain
    #expect(try await !isTrusted(chain, by: root))
  }

  @Test func aClientThatTrustsThePrivateRootCAStillAcceptsCertificatesAfterRenewalsAndNewHosts() async throws {
    try site.publish("nas.lan")
    try site.run()
    let trusted = try root
    try site.publish("nas.lan", "printer")
    try site.run(hours: 400 * 24, steps: 20)
    let certificate = try #require(site.view.certificates.first { $0.name == "nas.lan" }?.issued)
    #expect(try await isTrusted(certificate.chain, by: trusted))
  }

  @Test func aDeployWarnsOnceIfAHostNameNeedsANewPrivateRoot() throws {
    try site.publish("nas.lan")
    try site.run()
    let spec = try StackFixture.published("web", "nas.lan:80", "tv.lan:80", "printer:80")
    #expect(try site.stack.publish(spec).map { $0.text.hasPrefix("printer has no dot") } == [true])
    try site.run()
    #expect(try site.stack.publish(spec).isEmpty)
  }
}
