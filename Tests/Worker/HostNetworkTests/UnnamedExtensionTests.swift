import Testing

@testable import HostNetwork

/// Rules of iptables 1.8.7 as nftables 1.0.2 lists them, without the names and options of their extensions.
@Suite struct UnnamedExtensionTests {
  /// A rule as `iptables -S` lists it, and as nftables does.
  private typealias Rule = (line: String, statements: [String])

  private static let unnamed = #"{"xt": null}"#
  private static let accept = #"{"accept": null}"#
  private static let tcp = #"{"match": {"op": "==", "left": {"meta": {"key": "l4proto"}}, "right": "tcp"}}"#
  private static let ssh: Rule = ("-p tcp -m tcp --dport 22 -j ACCEPT", [tcp, unnamed, accept])
  private static let range: Rule = ("-p tcp -m multiport --dports 80,8000:8100 -j ACCEPT", [tcp, unnamed, accept])

  private func closedPorts(policy: String, _ rules: Rule...) -> [Int] {
    let place = #""family": "ip", "table": "filter""#
    let chain = #"{"chain": {\#(place), "name": "INPUT", "hook": "input", "policy": "\#(policy)"}}"#
    let listed = rules.map { rule in
      #"{"rule": {\#(place), "chain": "INPUT", "expr": [\#(rule.statements.joined(separator: ", "))]}}"#
    }
    let json = #"{"nftables": [\#(([chain] + listed).joined(separator: ", "))]}"#
    #expect(UnnamedExtensions.occur(in: json))
    let filter = IPTables(listing: rules.map { "-A INPUT \($0.line)\n" }.joined())
    let described = UnnamedExtensions.describing(json, from: filter)
    return InputFilter.parse(described, ports: [22, 7946, 8080]).flatMap(\.closedPorts)
  }

  @Test func anIPTablesAcceptRuleCountsAsOpeningOnlyThePortsThatItLists() {
    #expect(closedPorts(policy: "drop", Self.ssh) == [7946, 8080])
    #expect(closedPorts(policy: "drop", Self.ssh, Self.range) == [7946])
  }

  @Test func anIPTablesRejectRuleIsRecognizedEvenIfItHasAComment() {
    let reject: Rule = (#"-m comment --comment "no -m tcp" -j REJECT"#, [Self.unnamed, Self.unnamed])
    #expect(closedPorts(policy: "accept", Self.ssh, reject, Self.range) == [7946, 8080])
  }

  @Test func aTrailingLogRuleBlocksNoPorts() {
    #expect(closedPorts(policy: "accept", ("-j LOG", [Self.unnamed])).isEmpty)
  }
}
