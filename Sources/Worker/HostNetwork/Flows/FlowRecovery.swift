import ClusterModel

/// Frees connections that would hang after a fault, by deleting conntrack entries and sending `TickleACK` packets.
struct FlowRecovery {
  /// Limits the deletions, because each one walks the kernel's whole table.
  private static let maximumDeletions = 256

  /// Filters for `TrackedFlow.delete`.
  private(set) var deletions: Set<[String]> = []
  private(set) var tickles: [TrackedFlow.Direction] = []

  /// Plans the recovery from a dead node. After a flow is deleted, the client's next packet is refused or routed to
  /// another backend.
  init(_ flows: [TrackedFlow], lost blocks: [IPv4Subnet]) {
    for flow in flows {
      if blocks.contains(where: { $0.contains(flow.reply.source) }) {
        deletions.insert(["--reply-src", "\(flow.reply.source)"])
        if flow.isOpen { tickles.append(flow.original) }
      } else if let block = blocks.first(where: { $0.contains(flow.original.source) }) {
        deletions.insert(["--orig-src", "\(block)"])
        if flow.isOpen { tickles.append(flow.reply) }
      }
    }
  }

  /// Plans the recovery after a node may have rebooted. Sends only tickle ACKs, which do not harm live connections.
  init(_ flows: [TrackedFlow], suspect blocks: [IPv4Subnet]) {
    self.init(flows, lost: blocks)
    deletions = []
  }

  /// Plans the recovery after Warren's nftables rules were temporarily missing. If a server sent data during the gap,
  /// its connection was reset without the client's knowledge. A flow that began during the gap has a conntrack entry
  /// without NAT, and the client's retries keep that entry alive.
  /// - Parameter subnets: the subnets of containers.
  /// - Parameter udpPorts: the published UDP ports.
  init(_ flows: [TrackedFlow], afterFlushOf subnets: Set<IPv4Subnet>, udpPorts: Set<UInt16>) {
    let lengths = Set(subnets.map(\.prefixLength))
    func isInside(_ address: IPv4Address) -> Bool {
      lengths.contains { subnets.contains(IPv4Subnet(address: address, prefixLength: $0)) }
    }
    for flow in flows {
      let client = flow.original.source
      let server = flow.reply.source
      if flow.isTranslated {
        if flow.isOpen, isInside(client) || isInside(server) { tickles.append(flow.original) }
      } else if !flow.isAnswered, !isInside(server), deletions.count < Self.maximumDeletions {
        let port = flow.original.destinationPort
        let filter = ["--orig-dst", "\(server)", "--reply-src", "\(server)"]
        if isInside(client) { deletions.insert(filter + ["--reply-dst", "\(client)"]) }
        if udpPorts.contains(port) { deletions.insert(filter + ["-p", "udp", "--orig-port-dst", "\(port)"]) }
      }
    }
  }

  func perform() async throws {
    for filter in deletions { await TrackedFlow.delete(filter) }
    try await offloaded { [tickles] in try TickleACK.send(to: tickles) }
  }
}
