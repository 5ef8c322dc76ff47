package import ClusterModel

/// An IPv4 address of this machine on a link that uses ARP.
package struct LANInterface: Equatable, Sendable {
  package var name: String
  package var address: IPv4Address
  package var subnet: IPv4Subnet

  package init(name: String, address: IPv4Address, prefixLength: Int) {
    self.name = name
    self.address = address
    subnet = IPv4Subnet(address: address, prefixLength: prefixLength)
  }

  static func all(beside links: LinkNames) -> [Self] {
    HostAddress.interfaces().compactMap { entry in
      // Reduce an alias such as eth0:1 to its link's name.
      let name = String(entry.name.prefix { $0 != ":" })
      guard let ipv4 = entry.ipv4, !links.owns(name) else { return nil }
      // Type 1 is ARPHRD_ETHER: Ethernet, but also Wi-Fi, bridges, bonds and VLANs.
      guard KernelFile.text("/sys/class/net/\(name)/type").trimmed == "1" else { return nil }
      return Self(name: name, address: ipv4.address, prefixLength: ipv4.prefixLength)
    }
  }

  /// Returns the MAC address that answers ARP for `ip`, if any. A host answers ARP even if its firewall drops
  /// everything else.
  func resolve(_ ip: IPv4Address, clock: any Clock<Duration>) async throws -> String? {
    try await Tool.check("ip", ["neigh", "flush", "to", "\(ip)", "dev", name])
    // An entry that survives the flush is a permanent (static) ARP entry, which must not be replaced.
    if let permanent = neighbour(ip) { return permanent }
    try solicit(ip)
    // Wait 2.5 s, because the kernel sends three ARP requests, a second apart.
    for _ in 0..<25 {
      try await clock.sleep(for: .milliseconds(100))
      if let answer = neighbour(ip) { return answer }
    }
    return nil
  }

  private func solicit(_ ip: IPv4Address) throws {
    let socket = try RoutingSocket()
    guard let link = socket.index(of: name) else {
      throw WarrenError(.failedPrecondition, "the link \(name) is gone; check the node's network")
    }
    try socket.solicitNeighbour(ip, link: link)
  }

  private func neighbour(_ ip: IPv4Address) -> String? {
    let rows = KernelFile.text("/proc/net/arp").split(separator: "\n").map { $0.split(separator: " ").map(String.init) }
    return rows.first { $0.count == 6 && $0[0] == ip.description && $0[2] != "0x0" && $0[5] == name }?[3]
  }
}

extension [LANInterface] {
  /// The interface with the most specific subnet that contains the address.
  package func reaching(_ ip: IPv4Address) -> LANInterface? {
    filter { $0.subnet.contains(ip) }.min { $0.subnet.count < $1.subnet.count }
  }
}
