package import ClusterModel

/// The firewall of a manager that runs no containers and only relays: packets from its tunnel may only be forwarded
/// back into the tunnel, within one lane.
package struct RelayRules: Sendable {
  private let device: String

  package init(device: String) { self.device = device }

  /// Installs the rules, unless they are already in place.
  package func install(_ range: ClusterRange) async throws {
    try await ForwardPolicy(relay: device).allow()
    let relaying = "oifname \"\(device)\" ip saddr \(range.lanes) ip daddr \(range.lanes)"
    if try await Tool.run("nft", ["list", "table", "ip", device]).output.contains(relaying) { return }
    let rules = """
      table ip \(device) {
        chain forward {
          type filter hook forward priority 0; policy accept;
          iifname "\(device)" \(relaying) meta l4proto udp accept
          iifname "\(device)" drop
          oifname "\(device)" drop
        }
        chain local {
          type filter hook output priority 0; policy accept;
          oifname "\(device)" icmp type redirect drop
        }
      }

      """
    try await Ruleset.load(Ruleset.removal(of: device) + rules)
  }

  package func remove() async throws {
    try await Ruleset.load(Ruleset.removal(of: device))
    try await ForwardPolicy(relay: device).forbid()
  }
}
