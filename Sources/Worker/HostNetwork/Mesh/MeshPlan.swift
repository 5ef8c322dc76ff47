package import ClusterModel

/// The desired state of the mesh on one node.
package struct MeshPlan: Equatable, Sendable {
  let range: ClusterRange
  let own: MeshPeer
  let peers: [NodeID: MeshPeer]
  /// The peers with tasks that this node may need to reach.
  let wanted: Set<NodeID>
  /// The other relays, keyed by lane number. A lane is a relay's own subnet for the traffic that it forwards.
  let relays: [Int: MeshPeer]

  /// Nil when the node needs no mesh: it is outside the cluster network, or alone in it.
  package init?(node: NodeID, range: ClusterRange?, peers all: [NodeID: MeshPeer], wanted: Set<NodeID>) {
    guard let range, let own = all[node], all.count > 1 else { return nil }
    (self.range, self.own, self.wanted) = (range, own, wanted)
    peers = all.filter { $0.key != node }
    relays = Dictionary(peers.values.compactMap { peer in peer.relayLane.map { ($0, peer) } }) { first, _ in first }
  }

  /// This node's addresses for relayed traffic: one in the subnet (lane) of every other relay.
  var laneAddresses: Set<LinkAddress> {
    Set(
      relays.keys.map {
        LinkAddress(address: range.address(of: own.firstBlock, inLane: $0), prefixLength: range.lane($0).prefixLength)
      })
  }

  /// Whether the tunnel to this endpoint may carry relayed traffic. Relays are ordered by lane number. A tunnel that
  /// itself runs through a relay qualifies only if that relay precedes any relay at either end of the tunnel.
  /// Otherwise two relays could route to a dead node through each other, and packets would loop and grow forever.
  func carriesLanes(to peer: MeshPeer, at endpoint: HostPort?) -> Bool {
    guard let lowest = [own.relayLane, peer.relayLane].compactMap(\.self).min(),
      let host = endpoint.flatMap({ IPv4Address($0.host) }), range.lanes.contains(host)
    else { return true }
    return host < range.lane(lowest).network
  }

  /// The subnets that WireGuard routes to the peer: its task address blocks, plus the addresses for relayed traffic if
  /// this tunnel may carry such traffic.
  func allowedIPs(of peer: MeshPeer, at endpoint: HostPort?) -> Set<IPv4Subnet> {
    var allowed = Set(peer.blocks)
    guard carriesLanes(to: peer, at: endpoint) else { return allowed }
    if let lane = peer.relayLane { allowed.insert(range.lane(lane)) }
    if let lane = own.relayLane {
      allowed.insert(IPv4Subnet(address: range.address(of: peer.firstBlock, inLane: lane), prefixLength: 32))
    }
    return allowed
  }

  /// The endpoints that reach the peer through each relay, sorted by the relay's lane number.
  func relayedEndpoints(of peer: MeshPeer) -> [(relay: NodeID, endpoint: HostPort)] {
    relays.sorted(on: \.key).filter { $0.value.id != peer.id }.map { lane, relay in
      (relay.id, HostPort(host: range.address(of: peer.firstBlock, inLane: lane).description, port: Int(peer.port)))
    }
  }

  func isRelayed(_ endpoint: HostPort?) -> Bool {
    endpoint.flatMap { IPv4Address($0.host) }.map(range.lanes.contains) ?? false
  }

  /// Whether the tunnel stays open without traffic. Tunnels to and from relays do, because a node behind NAT can be
  /// reached only after it has sent a packet.
  func isAlwaysOpen(to peer: MeshPeer) -> Bool { peer.relayLane != nil || own.relayLane != nil }
}

/// Facts about a node's network environment that only the node itself knows.
struct MeshSurroundings: Equatable {
  var addresses: Set<String> = []
  var subnets: [IPv4Subnet] = []
  /// The addresses of the host names that managers advertise.
  var resolved: [String: [String]] = [:]
  /// The managers' addresses as configured on this node. Behind a 1:1 NAT, a manager does not know its public address.
  var managerHosts: [String] = []
  /// Each peer's last working direct endpoint.
  var remembered: [NodeID: HostPort] = [:]

  /// The peer's direct endpoints: first those in this node's subnets, then the last working one, then the rest.
  func endpoints(of peer: MeshPeer) -> [HostPort] {
    let hosts = (peer.hosts + (peer.relayLane == nil ? [] : managerHosts)).flatMap {
      IPAddressText.isValid($0) ? [$0] : resolved[$0] ?? []
    }
    let usable = hosts.filter { !addresses.contains($0) && !$0.hasPrefix("127.") && $0 != "::1" }
    let near = usable.filter { host in
      IPv4Address(host).map { address in subnets.contains { $0.contains(address) } } ?? false
    }
    let all = (near + usable).map { HostPort(host: $0, port: Int(peer.port)) }
    return Array(
      (all.prefix(near.count) + [remembered[peer.id]].compactMap(\.self) + all).distinct(by: \.self).prefix(6))
  }
}
