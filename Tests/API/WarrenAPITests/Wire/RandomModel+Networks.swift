import ClusterModel

extension RandomModel {
  mutating func address() -> IPv4Address { IPv4Address(rawValue: UInt32(count())) }
  mutating func subnet() -> IPv4Subnet { IPv4Subnet(address: address(), prefixLength: int(8...30)) }
  mutating func range() -> ClusterRange { pick(ClusterRange.defaults) }
  mutating func attachment() -> NetworkAttachment {
    NetworkAttachment(name: text(), aliases: texts(), address: optional { $0.address() })
  }

  mutating func publishedPort() -> PublishedPort {
    var value = PublishedPort(hostIP: text(), hostPort: port(), containerPort: port(), transport: pick([.tcp, .udp]))
    value.isMesh = bool()
    value.isAssigned = bool()
    value.servesIPv6 = bool()
    value.isPublic = optional { $0.bool() }
    value.publicNodes = optional { $0.list { _ in NodeID("n2") } }
    value.unknown = unknown()
    return value
  }

  mutating func network() -> ClusterNetwork {
    var value = ClusterNetwork(id: Identifier(text()), name: text())
    value.meta = meta()
    value.labels = labels()
    value.isInternal = bool()
    value.bindings = uint64()
    value.unknown = unknown()
    return value
  }

  mutating func underlay() -> Underlay {
    var value = Underlay(publicKey: bytes(), port: port())
    value.addresses = texts()
    value.routes = list { $0.subnet() }
    value.remoteHosts = list { $0.subnet().network }
    value.firewallProblem = text()
    value.unknown = unknown()
    return value
  }

  mutating func networkRecord() -> NetworkRecord {
    if let peer = meshPeer(), bool() { return .peer(peer) }
    return pick([.range(range()), .internalNetwork(text()), .service(serviceRecord()), .endpoint(endpoint())])
  }

  /// A random peer; nil if it would have no address block.
  mutating func meshPeer() -> MeshPeer? {
    let blocks = list { $0.subnet() }
    let lane = optional { $0.int(ClusterRange.laneNumbers) }
    return MeshPeer(
      id: NodeID(text()), publicKey: Array(repeating: UInt8(int(0...255)), count: 32), port: port(), hosts: texts(),
      blocks: blocks, relayLane: lane)
  }

  mutating func serviceRecord() -> ServiceRecord {
    let networks = list { $0.attachment() }
    var value = ServiceRecord(id: ServiceID(text()), name: text(), virtualIP: address(), networks: networks)
    value.isRoundRobin = bool()
    return value
  }

  mutating func endpoint() -> TaskEndpoint {
    var value = TaskEndpoint(id: TaskID(text()), service: ServiceID(text()), node: NodeID(text()), address: address())
    value.slot = count()
    value.hostname = text()
    value.networks = texts()
    value.meshPorts = list { $0.publishedPort() }
    value.hasOwnDNS = bool()
    value.isInStack = bool()
    value.isRunning = bool()
    value.isStandby = bool()
    value.fixedAddress = bool() ? address() : nil
    value.state = pick([.notReady, .serving, .stopping, .onBridge])
    return value
  }

  mutating func peerStatus() -> MeshPeerStatus {
    var value = MeshPeerStatus(peer: NodeID(text()), path: pick(MeshPeerStatus.Path.allCases))
    value.endpoint = text()
    value.relay = pick([nil, "n1"])
    value.lastHandshake = optional { $0.time() }
    value.roundTrip = optional { $0.duration() }
    value.mtu = count()
    return value
  }
}
