import Testing

@testable import HostNetwork

@Suite struct FirewallRulesTests {
  private func ruleset(hook: String, policy: String, _ rules: [(chain: String, statements: String)]) -> String {
    let chain = #"{"chain":{"family":"ip","table":"t","name":"base","hook":"\#(hook)","policy":"\#(policy)"}}"#
    let objects =
      [chain] + rules.map { #"{"rule":{"family":"ip","table":"t","chain":"\#($0.chain)","expr":[\#($0.statements)]}}"# }
    return #"{"nftables":[\#(objects.joined(separator: ","))]}"#
  }

  private static func accept(_ left: String, _ right: String, op: String = "==") -> String {
    #"{"match":{"op":"\#(op)","left":\#(left),"right":\#(right)}},{"accept":null}"#
  }

  private static let port = #"{"payload":{"protocol":"tcp","field":"dport"}}"#

  @Test(arguments: [
    (accept(port, "22"), [8080, 7946]), (accept(port, "8080"), [7946]),
    (accept(port, #"{"set":[7946,{"range":[8000,9000]}]}"#), []),
    (accept(#"{"payload":{"protocol":"udp","field":"dport"}}"#, "8080"), [8080, 7946]),
    (accept(#"{"meta":{"key":"iifname"}}"#, #""lo""#), [8080, 7946]),
    (accept(#"{"payload":{"protocol":"ip","field":"saddr"}}"#, #""10.0.0.2""#), []),
    (accept(#"{"ct":{"key":"state"}}"#, #""established""#), [8080, 7946]),
  ])
  func theFirewallCheckFindsThePortsThatAnInputChainBlocks(rule: String, closed: [Int]) {
    let fromBridge = Self.accept(#"{"meta":{"key":"iifname"}}"#, #""warren0""#)
    let rules = [("base", #"{"jump":{"target":"ufw-user-input"}}"#), ("ufw-user-input", rule), ("FORWARD", fromBridge)]
    let filters = InputFilter.parse(ruleset(hook: "input", policy: "drop", rules), ports: [8080, 7946])
    #expect(filters.flatMap(\.closedPorts) == closed && filters.allSatisfy { $0.isUFW })
    #expect(InputFilter.parse(ruleset(hook: "input", policy: "accept", rules), ports: [8080]).isEmpty)
  }

  private static let input = #"{"meta":{"key":"iifname"}}"#

  @Test(arguments: [
    (accept(#"{"payload":{"protocol":"ip","field":"saddr"}}"#, #""10.72.0.0""#), []),
    (accept(input, #""eth0""#, op: "!="), []), (accept(input, #""w*""#), []),
    (accept(input, #""warren0""#), ["wrn*", "warren-mesh"]),
    (accept(#"{"ct":{"key":"state"}}"#, #"["established","related"]"#, op: "in"), ["warren0", "wrn*", "warren-mesh"]),
  ])
  func aFirewallChainIsReportedAsBlockingOnlyIfNoRuleCouldAcceptThePacket(rule: String, closed: [String]) {
    let published = Self.accept(#"{"ct":{"key":"status"}}"#, #""dnat""#, op: "in")
    let json = ruleset(
      hook: "forward", policy: "drop", [("base", published), ("base", #"{"jump":{"target":"own"}}"#), ("own", rule)])
    let filters = ForwardFilter.parse(json, links: LinkNames(bridge: "warren0"), hasBridge: true, own: "warren0")
    #expect(filters.flatMap(\.interfaces) == closed)
  }

  @Test func aDropRuleForAnotherBridgeIsNotReportedAsBlockingWarren() {
    let guardsOther = Self.accept(#"{"meta":{"key":"oifname"}}"#, #""warren1""#, op: "!=")
    let json = ruleset(hook: "forward", policy: "accept", [("base", guardsOther), ("base", #"{"drop":null}"#)])
    #expect(ForwardFilter.parse(json, links: LinkNames(bridge: "warren0"), hasBridge: true, own: "warren0").isEmpty)
  }
}
