import Foundation

/// A chain of somebody else's nftables rules that drops the packets of containers: what one table accepts, another may still drop.
package struct ForwardFilter: Sendable, Hashable {
  /// With the family: `inet firewalld`.
  package var table: String
  package var chain: String
  /// The interfaces whose packets it drops.
  package var interfaces: [String]

  /// iptables' own chain, to which `ForwardPolicy` adds rules.
  package var isOpenedByWarren: Bool { table == "ip filter" && chain == "FORWARD" }

  /// Those that are there now; nil when nftables does not tell.
  package static func find(for network: NetworkConfiguration) async -> [ForwardFilter]? {
    guard let json = await Ruleset.json() else { return nil }
    let hasBridge = FileManager.default.fileExists(atPath: "/sys/class/net/\(network.bridge)")
    return parse(json, links: network.links, hasBridge: hasBridge, own: network.table)
  }

  /// Chains in the way of forwarded packets that drop or reject what they do not know, in tables that do not know all of
  /// the node's interfaces.
  ///
  /// iptables' chain is not among them as long as there is no bridge: `ForwardPolicy` will open it.
  static func parse(_ json: String, links: LinkNames, hasBridge: Bool, own: String) -> [ForwardFilter] {
    Ruleset(json).chains(hook: "forward").compactMap { chain in
      guard chain.table != own, chain.table != Forwarding.table else { return nil }
      let isOpenedLater = !hasBridge && (chain.family, chain.table, chain.name) == ("ip", "filter", "FORWARD")
      guard chain.endsInDrop || chain.hasDropPolicy, !isOpenedLater else { return nil }
      if chain.reachedRules.contains(where: acceptsOtherLinks) { return nil }
      let rules = chain.reachedRules + chain.neighbourRules
      let unknown = [links.bridge, links.tasks, links.mesh].filter { !Ruleset.mentions(rules, $0) }
      return unknown.isEmpty ? nil : ForwardFilter(table: "\(chain.family) \(chain.table)", chain: chain.name, interfaces: unknown)
    }
  }

  /// `oifname != "br1" accept`: the chain guards one other link, as that of another Warren bridge does.
  private static func acceptsOtherLinks(_ rule: [Ruleset.Object]) -> Bool {
    guard rule.count == 2, rule[1].keys.contains("accept"), let match = rule[0]["match"] as? Ruleset.Object else { return false }
    return match["op"] as? String == "!=" && Ruleset.mentions(match["left"] as Any, "oifname")
  }
}
