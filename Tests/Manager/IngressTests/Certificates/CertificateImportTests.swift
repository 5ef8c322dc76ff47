import ClusterModel
import ClusterStore
import Testing

@testable import Ingress
@testable import ManagerTestKit

@Suite struct CertificateImportTests {
  private let site: CertificateSite
  private let app = CertificateSite.app

  init() throws { site = try CertificateSite() }

  @Test func anImportedChainIsSortedAndUnrelatedCertificatesAreDropped() throws {
    let root = try TestCertificate([])
    let middle = try TestCertificate([], issuer: root)
    let leaf = try TestCertificate(["App.Example.com"], from: site.now, issuer: middle)
    let parts = ["\u{FEFF}Bag Attributes\n", root.pem, try TestCertificate([]).pem, leaf.key, middle.pem, leaf.pem]
    let file = parts.joined().replacing("\n", with: " \r\n")
    #expect(try site.importing(file, key: file).count == 1)
    #expect(site.view.certificates.named(app)?.issued?.chain == leaf.pem + middle.pem + root.pem)
    #expect(try site.importing(leaf.pem, key: leaf.key).joined().contains("no intermediate"))
  }

  @Test func anInvalidCertificateOrKeyIsNotImported() throws {
    let good = try TestCertificate([app], from: site.now)
    let other = try TestCertificate([])
    func refusal(_ chain: String, _ key: String) -> String { site.refusal { try site.importing(chain, key: key) } }
    #expect(refusal(good.pem, other.key).contains("does not match"))
    #expect(refusal(good.key, good.pem).contains("no PEM certificate"))
    #expect(refusal(good.pem, good.key + other.key).contains("2 PEM private keys"))
    #expect(refusal(good.pem, good.key.replacing("PRIVATE", with: "ENCRYPTED PRIVATE")).contains("encrypted"))
    #expect(refusal(good.pem + other.pem.prefix(200), good.key).contains("incomplete"))
    #expect(refusal(String(repeating: good.pem, count: 200), good.key).contains("64 KiB"))
    #expect(refusal(other.pem, other.key).contains("no host name"))
    #expect(site.refusal { try site.importing(names: app, age: 91) }.contains("expired"))
    #expect(site.refusal { try site.importing(names: app, age: -1) }.contains("not valid before"))
    #expect(site.view.certificates.isEmpty)
  }

  @Test func anImportedCertificateIsNeverRenewedAndWarnsBeforeItExpires() throws {
    try site.importing(names: "*.example.com")
    for (days, kinds) in [(59.0, []), (2, ["certificate-expiring"]), (30, ["certificate-expired"])] {
      try site.run(hours: days * 24)
      #expect(site.conditions.map(\.kind) == kinds)
    }
    try site.importing(names: "*.example.com")
    #expect(site.orders.isEmpty && site.conditions.isEmpty && site.view.certificates.count == 1)
  }

  @Test func forAHostWithTwoCertificatesTheStatusShowsTheOneThatTraefikServes() throws {
    try site.importing(names: "zz.example.com", app, age: 30)
    let newer = try TestCertificate([app], from: site.now)
    let warnings = try site.importing(newer.pem, key: newer.key)
    #expect(warnings.contains { $0.hasPrefix("certificate zz.example.com also has") })
    let older = try #require(site.view.certificates.named("zz.example.com")?.issued)
    #expect(CertificateQueries.hostCertificates(now: site.now, in: site.view)[app]?.expiresAt == older.notAfter)
  }

  @Test func anACMEOrderInProgressDoesNotOverwriteAnImportedCertificate() throws {
    let order = try #require(try site.start().first)
    try site.importing(names: app)
    try site.finish(order)
    #expect(site.view.certificates.named(app)?.issued?.server == "")
    #expect(try site.state() == "valid")
  }

  @Test func removingTheCertificateOfAPublishedHostRequiresForce() throws {
    try site.importing(names: "example.com", app)
    #expect(site.refusal { try site.delete("example.com") }.contains("in use for \(app)"))
    #expect(site.refusal { try site.importing(names: "example.com") }.contains("it lacks \(app)"))
    try site.delete("example.com", force: true)
    try site.run()
    #expect(site.served == [app])
  }
}
