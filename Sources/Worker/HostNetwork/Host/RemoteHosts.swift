package import ClusterModel

/// Finds hosts that this machine reaches through its default gateway, and whose networks are therefore not in its
/// routing table.
package enum RemoteHosts {
  private static let privateSubnets = [
    "10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16", "198.18.0.0/15",
  ].compactMap { try? IPv4Subnet($0) }

  package static func isPrivate(_ host: IPv4Address) -> Bool { privateSubnets.contains { $0.contains(host) } }

  /// The private addresses of this machine's DNS servers (including `--dns`) and TCP peers, at most one per /24.
  package static func find(nameServers: [String]) -> [IPv4Address] {
    let files = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf", "/run/NetworkManager/no-stub-resolv.conf"]
    let named = nameServers.compactMap { IPv4Address($0) } + files.map(KernelFile.text).flatMap(servers(in:))
    let connected = ["/proc/net/tcp", "/proc/net/tcp6"].map(KernelFile.text).flatMap(peers(in:))
    return select(named + connected.sorted(), routes: HostRoutes.parse(HostRoutes.table()).map(\.subnet))
  }

  static func select(_ hosts: [IPv4Address], routes: [IPv4Subnet]) -> [IPv4Address] {
    // Skip routes larger than a /8, which act as default routes.
    let specific = routes.filter { $0.prefixLength >= 8 }
    var seen: Set<IPv4Subnet> = []
    let remote = hosts.filter { host in
      isPrivate(host) && !specific.contains { $0.contains(host) }
        && seen.insert(IPv4Subnet(address: host, prefixLength: 24)).inserted
    }
    // The list is truncated, so put first the hosts that are most likely to overlap the cluster's range.
    let likely = remote.filter { host in ClusterRange.defaults.contains { $0.subnet.contains(host) } }
    return Array((likely + remote.filter { !likely.contains($0) }).prefix(Underlay.maximumRemoteHosts))
  }

  static func servers(in resolvConf: String) -> [IPv4Address] {
    ResolverConfiguration.words(in: resolvConf).compactMap { words in
      words.count > 1 && words[0] == "nameserver" ? IPv4Address(words[1]) : nil
    }
  }

  /// - Parameter table: the text of `/proc/net/tcp` or `tcp6`, which has IPv4 peers as mapped addresses.
  static func peers(in table: String) -> [IPv4Address] {
    let established = "01"
    let mappedPrefix = "0000000000000000FFFF0000"
    return table.split(separator: "\n").compactMap { line in
      let fields = line.split(separator: " ", maxSplits: 4)
      guard fields.count > 3, fields[3] == established else { return nil }
      let host = fields[2].prefix { $0 != ":" }
      guard host.count == 8 || host.hasPrefix(mappedPrefix) else { return nil }
      return UInt32(host.suffix(8), radix: 16).map { IPv4Address(rawValue: $0.byteSwapped) }
    }
  }
}
