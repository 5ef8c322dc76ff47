import Testing

@testable import HostNetwork

@Suite struct IPTablesTests {
  private let policy = ForwardPolicy(relay: "wr0")
  private let own = #"-A FORWARD -i wr0 -m comment --comment "warren wr0" -j ACCEPT"#
  private let reject = "-A FORWARD -j REJECT --reject-with icmp-host-prohibited"

  /// The start of each command, up to the interface.
  private func commands(_ lines: String...) -> [String] {
    policy.commands(opening: IPTables(listing: lines.joined(separator: "\n"))).map {
      $0.prefix { $0 != "wr0" }.joined(separator: " ")
    }
  }

  @Test func noRulesAreAddedToAForwardChainThatAcceptsByDefault() {
    #expect(commands("-P FORWARD ACCEPT", "-A FORWARD -s 192.0.2.7/32 -j DROP").isEmpty)
    #expect(commands().isEmpty)
  }

  @Test func warrenAppendsItsMissingRulesToAForwardChainWhosePolicyIsDrop() {
    #expect(commands("-P FORWARD DROP") == ["-A FORWARD -i", "-A FORWARD -o"])
    #expect(commands("-P FORWARD DROP", own) == ["-A FORWARD -o"])
  }

  @Test func warrensForwardRulesGoAfterRulesThatBlockAnAddressAndBeforeAFinalRejectRule() {
    let ban = "-A FORWARD -s 192.0.2.7/32 -j DROP"
    #expect(commands("-P FORWARD ACCEPT", ban, reject) == ["-I FORWARD 2 -i", "-I FORWARD 3 -o"])
    #expect(commands(#"-A FORWARD -m comment --comment "the rest" -j DROP"#) == ["-I FORWARD 1 -i", "-I FORWARD 2 -o"])
    #expect(commands("-P FORWARD DROP", reject, own) == ["-I FORWARD 1 -i", "-I FORWARD 2 -o"])
    #expect(commands(own, reject) == ["-I FORWARD 2 -o"])
  }

  @Test func aJumpCountsAsACatchAllRejectOnlyIfItsTargetChainRejectsEverything() {
    #expect(commands("-A FORWARD -j last", "-A last -j REJECT") == ["-I FORWARD 1 -i", "-I FORWARD 2 -o"])
    #expect(commands("-A FORWARD -j list", "-A list -s 192.0.2.7/32 -j RETURN", "-A list -j DROP").isEmpty)
  }

  @Test func noForwardRulesAreAddedIfTheyWouldBypassAnAdministratorsIPAllowList() {
    #expect(commands("-A FORWARD -s 192.0.2.7/32 -o wr0 -j ACCEPT", reject).isEmpty)
    #expect(commands("-A FORWARD -s 192.0.2.7/32 -j ACCEPT", reject).isEmpty)
    #expect(commands("-A FORWARD -j list", reject, "-A list -s 192.0.2.7/32 -j ACCEPT").isEmpty)
    #expect(commands("-A FORWARD -i wg0 -j ACCEPT", reject, "-A INPUT -s 192.0.2.7/32 -j ACCEPT").count == 2)
  }

  @Test func warrensForwardRulesAreRemovedWhenAnAllowListAppears() {
    #expect(commands("-A FORWARD -s 192.0.2.7/32 -j ACCEPT", own, reject) == ["-D FORWARD -i"])
  }

  @Test(arguments: [
    ("-i eth+ ! -s 192.0.2.7/32 -j DROP", "-i warren-ipv6 ! -s 192.0.2.7/32 -j DROP"),
    ("-m conntrack --ctorigdst 203.0.113.1 -j REJECT", "-m conntrack --ctorigdst 169.254.46.2 -j REJECT"),
    ("-i eth0 -j list", "-i warren-ipv6 -j list"), ("! -s 192.0.2.7/32 -j DROP", nil), ("-i eth0 -j ACCEPT", nil),
    ("! -i docker0 -o docker0 -j DROP", nil), ("-i eth0 -o docker0 -j DROP", nil),
  ])
  func aFirewallRuleThatBlocksOnlyIPv4ClientsIsReportedWithARuleForIPv6Clients(rule: String, twin: String?) {
    let entrances = IPv4OnlyFilter.Entrances(
      interfaces: ["eth0"], addresses: ["203.0.113.1"], links: LinkNames(bridge: "warren0"))
    func remedy(_ rules: [String]) -> String? {
      let lines = ["-A FORWARD -j DOCKER-USER", "-A list -j DROP"] + rules.map { "-A DOCKER-USER \($0)" }
      return entrances.filter(in: IPTables(listing: lines.joined(separator: "\n")), from: "FORWARD")?.remedy
    }
    #expect(remedy([rule]) == twin.map { "-A DOCKER-USER \($0)" })
    #expect(remedy([rule, twin ?? rule]) == nil)
  }

  @Test func everyCopyOfAnIPTablesRuleIsRemoved() {
    let tables = IPTables(listing: [own, own, "-A FORWARD -i wr0 -j ACCEPT"].joined(separator: "\n"))
    #expect(tables.commands(removing: policy.rules, from: "FORWARD").count == 2)
  }
}
