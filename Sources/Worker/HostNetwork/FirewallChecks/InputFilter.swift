/// A firewall chain that drops connections to ports of this machine.
package struct InputFilter: Sendable, Hashable {
  /// The table's family and name: `inet firewalld`.
  package var table: String
  package var chain: String
  package var isUFW: Bool
  package var closedPorts: [Int]

  /// The chains that block at least one of the ports; nil if `nft` fails.
  package static func find(closing ports: [Int], transport: String = "tcp") async -> [InputFilter]? {
    await Ruleset.json().map { parse($0, ports: ports, transport: transport) }
  }

  /// Finds the chains that drop by default and leave at least one of the ports closed. A port counts as open even if a
  /// rule allows it only for some source address or interface, because the other nodes' addresses are not known here.
  static func parse(_ json: String, ports: [Int], transport: String = "tcp") -> [InputFilter] {
    Ruleset(json).chains(hook: "input").filter { $0.hasDropPolicy || $0.endsInDrop }.compactMap { chain in
      let rules = chain.reachedRules + chain.calledRules
      let closed = ports.filter { port in !rules.contains { admits(port, transport, $0) } }
      if closed.isEmpty { return nil }
      return InputFilter(
        table: "\(chain.family) \(chain.table)", chain: chain.name, isUFW: chain.isUFW, closedPorts: closed)
    }
  }

  private static func admits(_ port: Int, _ transport: String, _ rule: [Ruleset.Object]) -> Bool {
    // nftables does not show the ports of an iptables extension, so assume that they include this port.
    var namesPort = rule.contains {
      ["multiport", transport].contains(($0["xt"] as? Ruleset.Object)?["name"] as? String)
    }
    var namesPeer = false
    for match in rule.compactMap({ $0["match"] as? Ruleset.Object }) {
      let subject = (match["left"] as? Ruleset.Object)?.values.first as? Ruleset.Object ?? [:]
      let value = match["right"] as Any
      switch (subject["field"] ?? subject["key"]) as? String {
      case "dport":
        guard ["th", transport].contains(subject["protocol"] as? String ?? "th"), contains(value, port) else {
          return false
        }
        namesPort = true
      case "l4proto", "protocol": if let name = value as? String, name != transport { return false }
      case "iif", "iifname": namesPeer = value as? String != "lo"
      case "saddr": namesPeer = true
      default: break
      }
    }
    let accepts = rule.contains { $0.keys.contains("accept") }
    return accepts && (namesPort || namesPeer) || namesPort && rule.contains { $0.keys.contains("jump") }
  }

  /// Whether a match's value includes the port. A named set is assumed to include it.
  private static func contains(_ value: Any, _ port: Int) -> Bool {
    if let number = value as? Int { return number == port }
    guard let object = value as? Ruleset.Object else { return value is String }
    if let range = object["range"] as? [Int], range.count == 2 { return range[0] <= port && port <= range[1] }
    return (object["set"] as? [Any] ?? []).contains { contains($0, port) }
  }
}
