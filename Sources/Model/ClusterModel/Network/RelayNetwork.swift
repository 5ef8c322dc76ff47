/// The network namespace of a node's IPv6 relay. The relay accepts IPv6 clients and connects to published IPv4 ports.
///
/// Relayed connections enter the node through a network interface, so the firewall treats them like IPv4 clients.
package struct RelayNetwork: Hashable, Sendable {
  /// The destination of the relayed connections. No interface has this address, so only published ports answer there.
  package static let gateway = IPv4Address(bytes: [169, 254, 46, 2])
  /// The address that the relay connects to for clients at `::1`. It does so from the host, so they stay local clients.
  package static let loopbackTarget = "127.0.46.1"
  private static let headerPrefix = "bridge "

  package let bridge: String

  package init(bridge: String) { self.bridge = bridge }

  /// Parses the header of the relay's port file. Returns nil for a file from before 0.5.0, which has no header.
  package init?(file: String) {
    guard file.hasPrefix(Self.headerPrefix) else { return nil }
    bridge = String(file.dropFirst(Self.headerPrefix.count).prefix { $0 != "\n" })
  }

  /// The first line of the file that lists the relay's ports.
  package var header: String { "\(Self.headerPrefix)\(bridge)\n" }

  package var namespace: String { "\(bridge).ipv6" }
  package var namespacePath: String { "/run/netns/\(namespace)" }

  /// The subnet of IPv4 source addresses that the relay substitutes for IPv6 clients. It is part of the reserved
  /// 240.0.0.0/4 (RFC 1112), because applications would trust a private range. The subnet depends on the bridge's name,
  /// so that a second daemon on the same machine gets a separate route.
  package var clients: IPv4Subnet {
    let first = bridge == "warren0" ? 240 : 241 + UInt8(bridge.stableHash % 14)
    return IPv4Subnet(address: IPv4Address(bytes: [first, 0, 0, 0]), prefixLength: 8)
  }

  /// The IPv4 source address that represents an IPv6 client. The result is the same on every node. It is also the same
  /// for a whole /64, because a client could otherwise evade a ban by changing its address within that /64.
  /// - Parameter client: the 16 bytes of an IPv6 address.
  package func source(for client: [UInt8]) -> IPv4Address {
    let prefix = client.prefix(8).map { "\($0)" }.joined(separator: ".")
    // The subnet's first and last addresses are left out.
    return clients[1 + Int(prefix.stableHash) % (clients.count - 2)]
  }
}
