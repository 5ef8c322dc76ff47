import ClusterModel

/// A firewall rule that restricts published ports by incoming interface or node address, and so affects only IPv4. IPv6
/// clients bypass the rule, because Warren's IPv6 relay forwards them over its own interface and gateway address.
package struct IPv4OnlyFilter: Sendable, Hashable {
  /// The rule as `iptables -S` lists it, or a description of its place in nftables.
  package var rule: String
  /// A suggested rule that applies the same restriction to IPv6 clients.
  package var remedy: String

  /// Returns the first rule that IPv6 clients bypass; nil if there is none, or if no interface is reachable over IPv6.
  package static func find(for network: NetworkConfiguration) async -> IPv4OnlyFilter? {
    let uplink = HostRoutes.defaultInterface(HostRoutes.table())
    let all = HostAddress.interfaces().filter { $0.name != "lo" && !network.links.owns($0.name) }
    // Ignore link-local addresses except on the default route's interface, because every bridge and tunnel has one.
    let reachable = all.filter { $0.ipv4 == nil && ($0.name == uplink || !$0.address.hasPrefix("fe80")) }.map(\.name)
    if reachable.isEmpty { return nil }
    let entrances = Entrances(
      interfaces: reachable, addresses: all.filter { $0.ipv4 != nil }.map(\.address), links: network.links)
    let chains = [("filter", "FORWARD"), ("raw", "PREROUTING"), ("mangle", "PREROUTING"), ("mangle", "FORWARD")]
    for program in IPTables.programs {
      for (table, chain) in chains {
        guard let tables = try? await IPTables.current(program, table: table) else { continue }
        if let filter = entrances.filter(in: tables, from: chain) { return filter }
      }
    }
    return await Ruleset.json().flatMap { entrances.filter(in: Ruleset($0)) }
  }

  /// The interfaces and addresses at which IPv4 clients reach the node.
  struct Entrances {
    var interfaces: [String]
    var addresses: [String]
    var links: LinkNames

    func filter(in tables: IPTables, from chain: String) -> IPv4OnlyFilter? {
      let rules = tables.reachableRules(from: chain).map { $0.split(separator: " ").map(String.init) }
      for rule in rules where tables.mayDrop(rule) {
        if let output = Self.value(of: "-o", in: rule), !isOwn(rule[output]) { continue }
        var twin = rule
        if let input = Self.value(of: "-i", in: rule), isEntrance(rule[input]) { twin[input] = links.ipv6 }
        if let target = Self.value(of: "--ctorigdst", in: rule) ?? Self.value(of: "-d", in: rule),
          addresses.contains(rule[target].replacing("/32", with: ""))
        {
          twin[target] = "\(RelayNetwork.gateway)" + (rule[target].hasSuffix("/32") ? "/32" : "")
        }
        if rules.contains(twin) { continue }
        return IPv4OnlyFilter(rule: rule.joined(separator: " "), remedy: twin.joined(separator: " "))
      }
      return nil
    }

    /// Searches native nftables chains only, because nftables does not show the options of iptables' extensions.
    func filter(in ruleset: Ruleset) -> IPv4OnlyFilter? {
      for chain in ["prerouting", "forward"].flatMap(ruleset.chains) where chain.name != chain.name.uppercased() {
        let rules = chain.reachedRules + chain.calledRules
        let dropping = rules.filter { rule in
          let called = Ruleset.targets(in: rule).flatMap { chain.called[$0] ?? [] }.joined()
          return (rule + called).contains(where: Ruleset.drops)
            && Self.values(of: ["oif", "oifname"], in: rule).allSatisfy(isOwn)
        }
        let inputs = dropping.map { Self.values(of: ["iif", "iifname"], in: $0) }
        let forIPv4 = inputs.count { $0.contains(where: isEntrance) }
        if forIPv4 <= inputs.count(where: { $0.contains(links.ipv6) }) { continue }
        return IPv4OnlyFilter(
          rule: "one in chain \(chain.name) of table \(chain.family) \(chain.table) that names an interface",
          remedy: "the same for the interface \(links.ipv6)")
      }
      return nil
    }

    private func isEntrance(_ pattern: String) -> Bool { interfaces.contains { Ruleset.pattern(pattern, matches: $0) } }

    private func isOwn(_ pattern: String) -> Bool {
      [links.bridge, links.tasks, links.mesh].contains { Ruleset.pattern(pattern, matches: $0) }
    }

    /// The index of an option's value in `rule`; nil if the option is absent or negated with `!`.
    private static func value(of option: String, in rule: [String]) -> Int? {
      rule.dropLast().firstIndex(of: option).flatMap { $0 > 0 && rule[$0 - 1] == "!" ? nil : $0 + 1 }
    }

    private static func values(of keys: [String], in rule: [Ruleset.Object]) -> [String] {
      rule.compactMap { $0["match"] as? Ruleset.Object }.flatMap { match in
        let isWanted = match["op"] as? String != "!=" && keys.contains { Ruleset.mentions(match["left"] as Any, $0) }
        return isWanted ? Ruleset.texts(in: match["right"] as Any) : []
      }
    }
  }
}
