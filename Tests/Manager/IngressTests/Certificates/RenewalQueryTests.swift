import ClusterModel
import Foundation
import Testing

@testable import Lego
@testable import ManagerTestKit

@Suite struct RenewalQueryTests {
  /// The example of RFC 9773, section 4.1.
  private let query = RenewalQuery(
    authorityKeyID: [
      0x69, 0x88, 0x5b, 0x6b, 0x87, 0x46, 0x40, 0x41, 0xe1, 0xb3, 0x7b, 0x84, 0x7b, 0xa0, 0xae, 0x2c, 0xde, 0x01, 0xc8,
      0xd4,
    ], serial: [0x87, 0x65, 0x43, 0x21])

  private func time(from start: String, to end: String) -> Timestamp? {
    query.time(in: Data(#"{"suggestedWindow": {"start": "\#(start)", "end": "\#(end)"}}"#.utf8))
  }

  @Test
  func aRenewalQuerysIdentifierMatchesTheRFC() { #expect(query.identifier == "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE") }

  @Test func theRenewalTimeLiesWithinTheServersSuggestedWindow() {
    #expect(time(from: "1970-01-01T01:00:00.5Z", to: "1970-01-01T01:04:16Z") == Timestamp(seconds: 3600 + 0x21))
    #expect(time(from: "2027-01-02T00:00:00Z", to: "2027-01-01T00:00:00Z") == nil)
    #expect(time(from: "soon", to: "later") == nil)
  }

  @Test func aCertificateIsRenewedEarlyIfTheACMEServerSuggestsIt() throws {
    let site = try CertificateSite()
    try site.run()
    var certificate = try #require(site.view.certificates.first)
    certificate.issued?.renewAt = site.now + .seconds(10 * 86_400)
    try site.update { try $0.put(certificate) }
    try site.run(hours: 9 * 24)
    #expect(site.orders.count == 1)
    try site.run(hours: 2 * 24)
    #expect(site.orders.count == 2)
  }
}
