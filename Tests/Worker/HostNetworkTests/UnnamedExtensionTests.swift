import Testing

@testable import HostNetwork

/// Rules of iptables 1.8.7 as nftables 1.0.2 lists them, without the names of their extensions.
@Suite struct UnnamedExtensionTests {
  private static let unnamed = #"{"xt": null}"#
  private static let counter = #"{"counter": {"packets": 0, "bytes": 0}}"#
  private static let accept = #"{"accept": null}"#
  private static let tcp = #"{"match": {"op": "==", "left": {"meta": {"key": "l4proto"}}, "right": "tcp"}}"#
  /// `-m conntrack --ctstate ESTABLISHED -j ACCEPT`
  private static let acceptsEstablished = [unnamed, counter, accept]

  private func ruleset(policy: String, _ rules: [String]...) -> String {
    let place = #""family": "ip", "table": "filter""#
    let chain = #"{"chain": {\#(place), "name": "INPUT", "hook": "input", "policy": "\#(policy)"}}"#
    let listed = rules.map { #"{"rule": {\#(place), "chain": "INPUT", "expr": [\#($0.joined(separator: ", "))]}}"# }
    return #"{"nftables": [\#(([chain] + listed).joined(separator: ", "))]}"#
  }

  @Test func aRuleForPortsOpensThemOnlyForItsProtocol() {
    let json = ruleset(policy: "drop", Self.acceptsEstablished, [Self.tcp, Self.unnamed, Self.counter, Self.accept])
    #expect(InputFilter.parse(json, ports: [7946]).isEmpty)
    #expect(InputFilter.parse(json, ports: [51820], transport: "udp").map(\.closedPorts) == [[51820]])
  }

  @Test func aFinalRejectClosesThePorts() {
    let json = ruleset(policy: "accept", Self.acceptsEstablished, [Self.counter, Self.unnamed])
    #expect(InputFilter.parse(json, ports: [7946]).map(\.closedPorts) == [[7946]])
  }

  @Test func aLogRuleBeforeTheEndClosesNothing() {
    let json = ruleset(policy: "accept", [Self.counter, Self.unnamed], Self.acceptsEstablished)
    #expect(InputFilter.parse(json, ports: [7946]).isEmpty)
  }
}
