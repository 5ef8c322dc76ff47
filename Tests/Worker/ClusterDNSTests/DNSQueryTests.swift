import ClusterModel
import TestKit
import Testing

@testable import ClusterDNS

@Suite struct DNSQueryTests {
  static func query(_ labels: String..., edns: (size: UInt16, version: UInt8)? = nil) -> [UInt8] {
    var bytes: [UInt8] = [0xab, 0xcd, 1, 0, 0, 1, 0, 0, 0, 0, 0, edns == nil ? 0 : 1]
    for label in labels { bytes += [UInt8(label.utf8.count)] + label.utf8 }
    bytes += [0, 0, 1, 0, 1]
    if let edns { bytes += [0, 0, 41] + DNSQuery.bytes(edns.size) + [0, edns.version, 0, 0, 0, 0] }
    return bytes
  }

  private let sixty = (1...60).map { DNSQuery.Record.address(IPv4Address(rawValue: $0)) }

  @Test func aDNSReplyKeepsTheLetterCaseOfTheQuestion() throws {
    let query = try #require(DNSQuery(Self.query("WeB")))
    #expect(query.name == "web" && query.problem == nil)
    let header: [UInt8] = [0xab, 0xcd, 0x85, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]
    let answer: [UInt8] = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, 10, 79, 0, 1]
    #expect(
      query.reply(.noError, records: [.address(IPv4Address("10.79.0.1")!)]) == header + Self.query("WeB")[12...]
        + answer)
  }

  @Test func aTruncatedReplyHasAsManyRecordsAsFit() throws {
    let query = try #require(DNSQuery(Self.query("tasks", "web")))
    let reply = query.reply(.noError, records: sixty, limit: query.udpLimit)
    #expect(reply.count <= 512 && reply[2] & 2 != 0 && reply[7] == 30)
  }

  @Test func ednsRaisesTheSizeLimitOfAUDPReply() throws {
    let query = try #require(DNSQuery(Self.query("tasks", "web", edns: (4096, 0))))
    let reply = query.reply(.noError, records: sixty, limit: query.udpLimit)
    #expect(query.udpLimit == 1232 && reply[2] & 2 == 0 && reply[7] == 60 && reply[11] == 1)
  }

  @Test func anInvalidQueryGetsTheMatchingErrorCode() {
    #expect(DNSQuery(Self.query("web", edns: (512, 1)))?.problem == .badVersion)
    #expect(DNSQuery(Array(Self.query("web").dropLast()))?.problem == .formatError)
    #expect(DNSQuery(Self.query("web").prefix(12) + [0xc0, 12, 0, 1, 0, 1])?.problem == .formatError)
    #expect(DNSQuery([0, 0, 0x28] + Self.query("web")[3...])?.problem == .notImplemented)
    #expect(DNSQuery([0, 0, 0x80] + Self.query("web")[3...]) == nil, "a response is never answered")
  }

  @Test func aDotInsideADNSLabelIsNotASeparator() { #expect(DNSQuery(Self.query("tasks.web"))?.name != "tasks.web") }

  @Test func aFuzzedQueryGetsAValidReplyOrIsDropped() {
    var zone = Zone()
    zone.range = try? IPv4Subnet("10.72.0.0/13")
    let corpus = [
      Self.query("web"), Self.query("tasks", "web", edns: (1232, 0)),
      Self.query("5", "1", "72", "10", "in-addr", "arpa"),
    ]
    for bytes in Fuzzer(corpus: corpus) {
      guard let query = DNSQuery(bytes) else { continue }
      _ = zone.answer(query.name, type: query.type, from: IPv4Address(rawValue: 1))
      let reply = query.reply(query.problem ?? .noError, records: sixty, limit: query.udpLimit)
      #expect(query.isAnswered(by: reply) && reply.count <= query.udpLimit, "\(bytes)")
    }
  }

  @Test func resolvConfParsingSkipsCommentsAndDefaultsToLoopback() {
    #expect(
      Forwarder.servers(in: "# x\r\nnameserver\t127.0.0.53 \r\n;nameserver 1.1.1.1\nnameserver fe80::1%eth0") == [
        "127.0.0.53", "fe80::1%eth0",
      ])
    #expect(Forwarder.servers(in: "") == ["127.0.0.1"])
  }
}
