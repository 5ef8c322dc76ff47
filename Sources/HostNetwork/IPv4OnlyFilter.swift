import ClusterModel

/// A forward rule that drops IPv4 clients by the interface on which they arrive. The IPv6 clients of that interface
/// pass it, since their connections arrive on the relay's link.
package struct IPv4OnlyFilter: Sendable, Hashable {
  /// With the family: `ip filter`.
  package var table: String
  package var interface: String
  package var relayLink: String

  /// Nil if there is no such rule, or no interface on which IPv6 clients arrive.
  package static func find(for network: NetworkConfiguration) async -> IPv4OnlyFilter? {
    let reachable = HostAddress.interfaces().filter { $0.ipv4 == nil && $0.name != "lo" && !$0.address.hasPrefix("fe80") }
    guard !reachable.isEmpty, let json = await Ruleset.json() else { return nil }
    return parse(json, interfaces: reachable.map(\.name), links: network.links)
  }

  /// A table with a rule for the relay's link is taken to be complete.
  static func parse(_ json: String, interfaces: [String], links: LinkNames) -> IPv4OnlyFilter? {
    for chain in Ruleset(json).chains(hook: "forward") {
      let rules = chain.reachedRules + chain.calledRules
      if Ruleset.mentions(rules, links.ipv6) { continue }
      let selected = rules.filter { rule in
        let outputs = matches(of: "oifname", in: rule)
        let isForTasks = outputs.isEmpty || Ruleset.mentions(outputs, links.tasks)
        return isForTasks && (rule.contains(where: Ruleset.drops) || jumpsToDrop(rule, in: chain))
      }
      let inputs = selected.flatMap { matches(of: "iifname", in: $0) + matches(of: "iif", in: $0) }
      guard let interface = interfaces.first(where: { Ruleset.mentions(inputs, $0) }) else { continue }
      return IPv4OnlyFilter(table: "\(chain.family) \(chain.table)", interface: interface, relayLink: links.ipv6)
    }
    return nil
  }

  private static func jumpsToDrop(_ rule: [Ruleset.Object], in chain: Ruleset.Chain) -> Bool {
    Ruleset.targets(in: rule).contains { chain.droppingChains.contains($0) }
  }

  /// The values to which the rule compares this key for equality.
  private static func matches(of key: String, in rule: [Ruleset.Object]) -> [Any] {
    rule.compactMap { $0["match"] as? Ruleset.Object }
      .filter { $0["op"] as? String != "!=" && Ruleset.mentions($0["left"] as Any, key) }.compactMap { $0["right"] }
  }
}
