import ClusterModel

/// A firewall chain of this machine that drops VRRP, which is IP protocol 112.
package struct VRRPFilter: Sendable, Hashable {
  /// The table's family and name: `ip filter`.
  package var table: String
  package var chain: String
  package var isUFW: Bool

  /// Finds the first chain that drops VRRP. If `instance` is nil, ignores rules that name an interface or address.
  package static func find(for instance: VRRPInstance?) async -> Self? {
    await Ruleset.json().flatMap { parse($0, instance: instance) }
  }

  /// Finds the first chain that drops a VRRP advertisement, by its first matching rule or else by its default.
  static func parse(_ json: String, instance: VRRPInstance?) -> Self? {
    let ruleset = Ruleset(json)
    let chain = ["prerouting", "input", "output"].flatMap(ruleset.chains).first { chain in
      // Skip Warren's own chains, which drop only packets from tasks.
      if chain.table.hasSuffix(".cluster") { return false }
      let rules = (chain.reachedRules + chain.calledRules).filter { selects($0, instance) }
      return rules.compactMap(drops).first ?? (chain.hasDropPolicy || chain.endsInDrop)
    }
    guard let chain else { return nil }
    return Self(table: "\(chain.family) \(chain.table)", chain: chain.name, isUFW: chain.isUFW)
  }

  /// True if the rule drops or rejects, false if it accepts, and nil if it does neither.
  private static func drops(_ rule: [Ruleset.Object]) -> Bool? {
    let words = Set(rule.flatMap(\.keys) + extensions(of: rule))
    if words.contains("accept") { return false }
    return words.isDisjoint(with: ["drop", "reject", "REJECT"]) ? nil : true
  }

  /// The names of a rule's iptables extensions, whose options nftables does not show.
  private static func extensions(of rule: [Ruleset.Object]) -> [String] {
    rule.compactMap { ($0["xt"] as? Ruleset.Object)?["name"] as? String }
  }

  private static func selects(_ rule: [Ruleset.Object], _ instance: VRRPInstance?) -> Bool {
    let matches = rule.compactMap { $0["match"] as? Ruleset.Object }
    guard !matches.isEmpty, Set(extensions(of: rule)).isSubset(of: ["comment", "REJECT"]) else { return false }
    let addresses = instance.map { $0.peers + [$0.source] } ?? []
    return matches.allSatisfy { match in
      guard match["op"] as? String != "!=", let right = match["right"] else { return false }
      let subject = (match["left"] as? Ruleset.Object)?.values.first as? Ruleset.Object ?? [:]
      let values = texts(right)
      switch (subject["field"] ?? subject["key"]) as? String {
      case "l4proto", "protocol": return values.contains("vrrp") || values.contains("112")
      case "iif", "iifname", "oif", "oifname": return values.contains { $0 == instance?.interface }
      case "state": return values.contains("new")
      case "saddr", "daddr":
        let subnets = values.compactMap { try? IPv4Subnet($0.contains("/") ? $0 : "\($0)/32") }
        return subnets.contains { addresses.contains(where: $0.contains) }
      default: return false
      }
    }
  }

  private static func texts(_ value: Any) -> [String] {
    if let list = value as? [Any] { return list.flatMap(texts) }
    guard let object = value as? Ruleset.Object else { return ["\(value)"] }
    if let address = object["addr"], let length = object["len"] { return ["\(address)/\(length)"] }
    return object.values.flatMap(texts)
  }
}
