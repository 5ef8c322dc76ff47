import ClusterModel

/// Deletes UDP flows from connection tracking. The kernel keeps a flow while its client sends, whatever the rules say,
/// so a client that never pauses would keep sending to a removed container, or never reach a new one. Needs the program
/// `conntrack`; without it such clients have to pause for half a minute.
package enum UDPFlows {
  /// Deletes the flows that were led to a container that is gone, or has left its published ports.
  package static func forget(to address: String) async { await delete(["--reply-src", address]) }

  /// Deletes the flows that a virtual IP or a fixed address led to backends that have left it.
  static func forget(_ departed: [(virtualIP: IPv4Address, backend: IPv4Address)], of all: IPv4Subnet) async {
    // One call for all virtual IPs moves healthy flows too, but each call walks the kernel's whole table.
    var departed = departed
    if departed.count(where: { $0.virtualIP == $0.backend }) > 16 {
      // Flows to a virtual IP that was not known were masqueraded, which few healthy ones are.
      await delete(["--orig-dst", "\(all)", "--src-nat"])
      departed.removeAll { all.contains($0.backend) && $0.virtualIP == $0.backend }
    }
    if departed.count(where: { all.contains($0.virtualIP) }) > 16 {
      await delete(["--orig-dst", "\(all)"])
      departed.removeAll { all.contains($0.virtualIP) }
    }
    for (virtualIP, backend) in departed { await delete(["--orig-dst", "\(virtualIP)", "--reply-src", "\(backend)"]) }
  }

  /// Deletes the flows that began before anything was published on their port.
  static func forget(onPorts ports: Set<UInt16>) async {
    if ports.count <= 16 {
      for port in ports { await delete(["--orig-port-dst", "\(port)"]) }
    } else {
      // conntrack takes no range of ports, so delete all flows that end at the node itself. They lose no translation.
      for address in HostAddress.all() { await delete(["--orig-dst", address, "--reply-src", address]) }
    }
  }

  private static func delete(_ filter: [String]) async { await TrackedFlow.delete(["-p", "udp"] + filter) }
}
