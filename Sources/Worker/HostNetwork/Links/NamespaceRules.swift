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
    // Make conntrack accept segments outside the TCP window. Otherwise NAT would not apply to a `TickleACK`.
    let setting = "/proc/sys/net/netfilter/nf_conntrack_tcp_be_liberal"
    _ = try await Tool.run("nsenter", ["--net=\(namespace)", "tee", setting], input: "1")
  }

  /// The NAT chains between the task's cluster address, which the node sees, and the fixed addresses that the task's
  /// programs see. An incoming connection goes to the first fixed address, unless a socket listens for it on another
  /// fixed address (found by nftables' `socket` match).
  ///
  /// The chain priorities place these rules after a VPN container's own port forwarding, and before its masquerading.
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
