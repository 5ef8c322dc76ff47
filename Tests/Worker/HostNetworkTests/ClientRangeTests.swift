import Testing

@testable import HostNetwork

@Suite struct ClientRangeTests {
  @Test(arguments: [
    ("10.0.0.0/8", "10.200.3.4", "100.2.3.4"), ("100.64.0.0/10", "100.127.0.1", "100.128.0.1"),
    ("172.16.0.0/12", "172.31.9.9", "172.160.0.1"), ("192.0.2.7", "192.0.2.7", "192.0.2.70"),
    ("fc00::/7", "fd12:3::1", "fd1:3::1"), ("::1/128", "::1", "::12"),
    ("2001:db8:1:0::/64", "2001:db8:1::9", "2001:db8:1:2::9"),
    ("2001:db8:1:20::/60", "2001:db8:1:2f::1", "2001:db8:1::1"),
  ])
  func aRangeAndItsPatternAgree(text: String, inside: String, outside: String) throws {
    let range = try #require(ClientRange(text))
    for address in [inside, outside] {
      #expect(range.contains(try .init(ipAddress: address, port: 0)) == (address == inside))
      #expect(try (address.wholeMatch(of: Regex(range.pattern)) != nil) == (address == inside))
    }
  }
}
