package import ClusterModel

/// The nftables rules inside the network namespace of a task that has fixed addresses.
package struct NamespaceRules {
  private let address: IPv4Address
  private let spec: TaskSpec

  /// - Parameter address: the task's address in the cluster's range.
  package init(address: IPv4Address, spec: TaskSpec) {
    self.address = address
    self.spec = spec
  }

  package func write(in namespace: String) async throws {
    let chains = translation
    if chains.isEmpty { return }
    let script = "table ip warren_task {\n\(chains)}\n"
    try await Ruleset.load(script, in: namespace)
    if spec.fixedAddresses.isEmpty { return }
    // Accept segments outside the TCP window, or conntrack would not translate a `TickleACK`.
    let setting = "/proc/sys/net/netfilter/nf_conntrack_tcp_be_liberal"
    _ = try await Tool.run("nsenter", ["--net=\(namespace)", "tee", setting], input: "1")
  }

  /// The chains that translate between the task's cluster address, which the node uses, and its fixed addresses, which
  /// its programs use. A connection goes to the first fixed address, unless nftables' `socket` match finds a socket
  /// that is bound to another fixed address.
  ///
  /// The priorities place these rules after a VPN container's own port forwarding, and before its masquerading.
  private var translation: String {
    guard let first = spec.fixedAddresses.first else { return "" }
    let others = spec.fixedAddresses.dropFirst().map {
      "ip daddr set \($0) socket wildcard 0 ip daddr set \(address) dnat to \($0); "
    }
    return """
      chain prerouting {
        type nat hook prerouting priority -90; ip daddr != \(address) return
        \(others.joined())ip daddr set \(address) dnat to \(first)
      }
      chain output { type nat hook output priority -90; ip daddr \(address) dnat to \(first); }
      chain postrouting { type nat hook postrouting priority 90; oifname "eth0" snat to \(address); }

      """
  }
}
