package struct PublishedPort: Hashable, Sendable {
  package enum TransportProtocol: UInt8, Sendable { case tcp = 1, udp }

  /// The node's address to listen on; empty means every address.
  package var hostIP: String
  package var hostPort: UInt16
  package var containerPort: UInt16
  package var transport: TransportProtocol
  /// Whether the port is open on every node (routing mesh), and not only on the nodes that run a task.
  package var isMesh = false
  /// Whether a manager chooses `hostPort`. The port is 0 until it is chosen, and then stays the same across updates.
  package var isAssigned = false
  /// Whether the port is also served on IPv6. A manager sets this only for newly published ports, so that an upgrade
  /// alone opens no port on IPv6.
  package var servesIPv6 = false
  /// The nodes on which the port answers clients with a public address; nil for every node. A manager chooses them.
  package var publicNodes: [NodeID]?
  /// `x-warren.public`: whether public clients are answered on every node, or on none. It overrides `publicNodes`.
  package var isPublic: Bool?
  package var unknown = UnknownFields()

  package init(hostIP: String = "", hostPort: UInt16, containerPort: UInt16, transport: TransportProtocol = .tcp) {
    self.hostIP = hostIP
    self.hostPort = hostPort
    self.containerPort = containerPort
    self.transport = transport
  }

  /// Whether the two ports cannot be published on one node: they have the same protocol and host port, and overlapping
  /// addresses.
  package func conflicts(with other: Self) -> Bool {
    hostPort != 0 && transport == other.transport && hostPort == other.hostPort
      && (hostIP == other.hostIP || hostIP.isWildcard || other.hostIP.isWildcard || isIPv6Only && other.isIPv6Only)
  }

  package var isOnEveryAddress: Bool { hostIP.isWildcard }

  /// The nodes that answer public clients; nil for every node. Private clients are answered wherever the port is open.
  package var audience: [NodeID]? { isPublic == true ? nil : isPublic == false ? [] : publicNodes }

  package func answersPublicClients(on node: NodeID?) -> Bool {
    audience.map { nodes in nodes.contains { $0 == node } } ?? true
  }

  /// Whether the port is published on one specific IPv6 address. Two such ports with the same number conflict even on
  /// different addresses, because the node relays both to the same internal IPv4 address.
  package var isIPv6Only: Bool { hostIP.contains(":") && hostIP != "::" }
}

extension TaskSpec {
  /// The ports that are published on one address of a node, such as 127.0.0.1.
  package var addressBoundPorts: [PublishedPort] { ports.filter { !$0.hostIP.isWildcard } }
}

extension String {
  fileprivate var isWildcard: Bool { isEmpty || self == "0.0.0.0" || self == "::" }
}
