import ClusterModel

/// Deletes UDP flows from connection tracking. The kernel keeps a flow's NAT mapping for as long as its client keeps
/// sending, even if the rules change. So a client that never pauses would keep sending to a removed container, or never
/// reach a new one. Needs the program `conntrack`; without it such clients have to pause for half a minute.
package enum UDPFlows {
  /// Deletes the flows to a container that is gone, or no longer serves its published ports.
  package static func forget(to address: String) async { await delete(["--reply-src", address]) }

  /// Deletes the flows from a virtual IP or a fixed address to backends that were removed from it.
  static func forget(_ departed: [(virtualIP: IPv4Address, backend: IPv4Address)], of all: IPv4Subnet) async {
    // Each conntrack call scans the whole table, so merge many deletions into one broader call, although that also
    // deletes some healthy flows.
    var departed = departed
    if departed.count(where: { $0.virtualIP == $0.backend }) > 16 {
      // Flows that began before their virtual IP existed were masqueraded. Healthy flows rarely are, so match on that.
      await delete(["--orig-dst", "\(all)", "--src-nat"])
      departed.removeAll { all.contains($0.backend) && $0.virtualIP == $0.backend }
    }
    if departed.count(where: { all.contains($0.virtualIP) }) > 16 {
      await delete(["--orig-dst", "\(all)"])
      departed.removeAll { all.contains($0.virtualIP) }
    }
    // Most services have no UDP client, so one listing spares several deletions.
    if departed.count(where: { all.contains($0.virtualIP) }) > 1,
      let flows = try? await TrackedFlow.all(["-p", "udp", "--orig-dst", "\(all)"])
    {
      departed.removeAll { virtualIP, backend in
        all.contains(virtualIP)
          && !flows.contains { $0.original.destination == virtualIP && $0.reply.source == backend }
      }
    }
    for (virtualIP, backend) in departed { await delete(["--orig-dst", "\(virtualIP)", "--reply-src", "\(backend)"]) }
  }

  /// Deletes the flows to newly published ports. They began before the ports were published, so they bypass NAT.
  static func forget(onPorts ports: Set<UInt16>) async {
    if ports.count <= 16 {
      for port in ports { await delete(["--orig-port-dst", "\(port)"]) }
    } else {
      // conntrack accepts no port range, so delete all flows to the node itself. These flows have no NAT mapping, so
      // deleting them is harmless.
      for address in HostAddress.all() { await delete(["--orig-dst", address, "--reply-src", address]) }
    }
  }

  private static func delete(_ filter: [String]) async { await TrackedFlow.delete(["-p", "udp"] + filter) }
}
