/// A firewall chain of this machine that drops the mesh's probes, which are ICMP echo requests inside the tunnel.
package struct ProbeFilter: Sendable, Hashable {
  /// The table's family and name: `ip filter`.
  package var table: String
  package var chain: String

  package static func find(device: String, range: String) async -> ProbeFilter? {
    await Ruleset.json().flatMap { parse($0, device: device, range: range) }
  }

  /// Returns the first chain that drops by default and has no accept rule for ICMP, for the WireGuard device, or for
  /// the cluster's address range. The search for an accept rule follows jumps to other chains.
  static func parse(_ json: String, device: String, range: String) -> ProbeFilter? {
    let admitted: Set<String> = ["icmp", device, String(range.prefix { $0 != "/" })]
    func admits(_ value: Any) -> Bool {
      if let list = value as? [Any] { return list.contains(where: admits) }
      if let object = value as? Ruleset.Object { return object.values.contains(where: admits) }
      guard let text = value as? String else { return false }
      return admitted.contains(text) || text.hasSuffix("*") && device.hasPrefix(String(text.dropLast()))
    }
    // Probes are ICMP, so a TCP rule never admits them, even if it names the device (as `PeerPort`'s rule does).
    func isForTCP(_ rule: [Ruleset.Object]) -> Bool {
      rule.contains { statement in
        let left = (statement["match"] as? Ruleset.Object)?["left"] as? Ruleset.Object
        let name = (left?["payload"] as? Ruleset.Object)?["protocol"] ?? (statement["xt"] as? Ruleset.Object)?["name"]
        return name as? String == "tcp"
      }
    }
    let chain = Ruleset(json).chains(hook: "input").first { chain in
      // Skip Warren's own chain, which drops only packets from internal tasks.
      if chain.table.hasSuffix(".cluster") { return false }
      let accepting = (chain.reachedRules + chain.calledRules).filter { $0.contains { $0.keys.contains("accept") } }
      return (chain.hasDropPolicy || chain.endsInDrop) && !admits(accepting.filter { !isForTCP($0) })
    }
    return chain.map { ProbeFilter(table: "\($0.family) \($0.table)", chain: $0.name) }
  }
}
