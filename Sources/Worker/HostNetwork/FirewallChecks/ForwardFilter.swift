import Foundation

/// Another program's nftables chain that drops containers' packets. An accept in Warren's table cannot override it.
package struct ForwardFilter: Sendable, Hashable {
  /// The table's family and name: `inet firewalld`.
  package var table: String
  package var chain: String
  /// The interfaces whose packets the chain drops.
  package var interfaces: [String]

  /// Whether this is iptables' FORWARD chain, to which `ForwardPolicy` adds rules.
  package var isOpenedByWarren: Bool { table == "ip filter" && chain == "FORWARD" }

  /// The chains that currently drop containers' packets; nil when nftables does not answer.
  package static func find(for network: NetworkConfiguration) async -> [ForwardFilter]? {
    guard let json = await Ruleset.json() else { return nil }
    let hasBridge = FileManager.default.fileExists(atPath: "/sys/class/net/\(network.bridge)")
    let uplinks = HostAddress.interfaces().filter { $0.ipv4 != nil && $0.name != "lo" && !network.links.owns($0.name) }
    return parse(json, links: network.links, hasBridge: hasBridge, own: network.table, uplinks: uplinks.map(\.name))
  }

  /// Returns the chains that are certain to drop connections from containers, or from clients to published ports.
  ///
  /// iptables' FORWARD chain is skipped until the bridge exists, because Warren has not yet added its accept rules
  /// there.
  static func parse(
    _ json: String, links: LinkNames, hasBridge: Bool, own: String, uplinks: [String] = ["eth0"]
  ) -> [ForwardFilter] {
    Ruleset(json).chains(hook: "forward").compactMap { chain in
      let isOpenedLater = !hasBridge && (chain.family, chain.table, chain.name) == ("ip", "filter", "FORWARD")
      guard chain.table != own, chain.table != Forwarding.table, !isOpenedLater else { return nil }
      func drops(from inputs: [String], to outputs: [String], isTranslated: Bool) -> Bool {
        let packets = inputs.flatMap { input in
          outputs.map { ForwardedPacket(input: input, output: $0, isTranslated: isTranslated) }
        }
        return !packets.isEmpty && packets.allSatisfy { $0.isDropped(by: chain) }
      }
      var closed = [links.bridge, links.tasks].filter {
        drops(from: [$0], to: uplinks, isTranslated: false) || drops(from: uplinks, to: [$0], isTranslated: true)
      }
      if drops(from: [links.mesh], to: [links.tasks], isTranslated: false) { closed.append(links.mesh) }
      if closed.isEmpty, drops(from: [links.ipv6], to: [links.tasks], isTranslated: true) { closed = [links.ipv6] }
      if closed.isEmpty { return nil }
      return ForwardFilter(table: "\(chain.family) \(chain.table)", chain: chain.name, interfaces: closed)
    }
  }
}
