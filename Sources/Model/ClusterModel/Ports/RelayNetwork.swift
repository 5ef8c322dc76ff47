/// The network namespace from which a node's relay connects to published ports on behalf of IPv6 clients.
///
/// Its connections reach the node over a link, like those of IPv4 clients, so the node's forward rules apply to both.
package struct RelayNetwork: Hashable, Sendable {
  /// The destination of these connections. No interface has it, so it leads to published ports and to nothing else.
  package static let gateway = IPv4Address(bytes: [169, 254, 46, 2])
  /// The destination for clients at `::1`, which are relayed outside the namespace and count as loopback clients.
  package static let loopbackTarget = "127.0.46.1"
  private static let headerPrefix = "bridge "

  package let bridge: String

  package init(bridge: String) { self.bridge = bridge }

  /// Nil for the file of a daemon before 0.5.0, which has no header.
  package init?(file: String) {
    guard file.hasPrefix(Self.headerPrefix) else { return nil }
    bridge = String(file.dropFirst(Self.headerPrefix.count).prefix { $0 != "\n" })
  }

  /// The first line of the file that lists the relay's ports.
  package var header: String { "\(Self.headerPrefix)\(bridge)\n" }

  package var namespace: String { "\(bridge).ipv6" }
  package var namespacePath: String { "/run/netns/\(namespace)" }

  /// The addresses that stand for IPv6 clients. They are in the reserved 240.0.0.0/4 (RFC 1112), because applications
  /// trust private addresses. A second daemon on the machine needs another route, so the subnet follows the bridge.
  package var clients: IPv4Subnet {
    let first = bridge == "warren0" ? 240 : 241 + UInt8(bridge.stableHash % 14)
    return IPv4Subnet(address: IPv4Address(bytes: [first, 0, 0, 0]), prefixLength: 8)
  }

  /// The same on every node, and for all addresses of a /64, since one client can choose among those to evade a ban.
  /// - Parameter client: the 16 bytes of an IPv6 address.
  package func source(for client: [UInt8]) -> IPv4Address {
    let prefix = client.prefix(8).map { "\($0)" }.joined(separator: ".")
    // The subnet's first and last addresses are left out.
    return clients[1 + Int(prefix.stableHash) % (clients.count - 2)]
  }
}
