/// A default port on which Warren itself listens. If a task publishes the same port, Warren frees it, and listens on
/// `secondPort` for as long as the task needs the default port.
package struct OwnPort: Hashable, Sendable, Codable {
  package enum Use: UInt8, Sendable, CaseIterable, Codable {
    case api = 1
    case raft
    case metrics
    case mesh
  }

  // The fallback ports are below the range from which managers assign ports, and below the ephemeral range.
  package static let api = OwnPort(.api, port: 8080, secondPort: 24781)
  package static let raft = OwnPort(.raft, port: 7946, secondPort: 24782)
  package static let metrics = OwnPort(.metrics, port: 9090, secondPort: 24783)
  package static let mesh = OwnPort(.mesh, port: Underlay.defaultPort, secondPort: 24784)

  package var use: Use
  package var port: UInt16
  package var secondPort: UInt16
  package var isYielded = false

  package init(_ use: Use, port: UInt16, secondPort: UInt16) {
    self.use = use
    self.port = port
    self.secondPort = secondPort
  }

  /// Pairs a WireGuard port with its fallback port, which has the same offset from its default. Several daemons on one
  /// host use consecutive ports. Returns nil if the port is outside the range that daemons choose from automatically.
  package init?(meshPort: UInt16) {
    guard (Self.mesh.port..<Self.mesh.port + 100).contains(meshPort) else { return nil }
    self.init(.mesh, port: meshPort, secondPort: Self.mesh.secondPort + (meshPort - Self.mesh.port))
  }

  package var transport: PublishedPort.TransportProtocol { use == .mesh ? .udp : .tcp }

  /// Whether other nodes connect to this port, and therefore must be able to reach the second port too.
  package var isClusterPort: Bool { use != .metrics }

  /// The port's purpose, for use in messages.
  package var purpose: String {
    switch use {
    case .api: "the API"
    case .raft: "Raft"
    case .metrics: "metrics and health"
    case .mesh: "the mesh"
    }
  }

  package var firstListener: PublishedPort { listener(on: port) }
  package var secondListener: PublishedPort { listener(on: secondPort) }

  package func isWanted(by ports: [PublishedPort]) -> Bool { ports.contains(where: firstListener.conflicts) }

  private func listener(on port: UInt16) -> PublishedPort {
    PublishedPort(hostIP: isClusterPort ? "" : "127.0.0.1", hostPort: port, containerPort: 0, transport: transport)
  }
}
