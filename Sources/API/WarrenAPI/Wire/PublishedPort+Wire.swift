package import ClusterModel
package import WarrenProto

extension PublishedPort {
  package init(wire: Warren_V1_PublishedPort) throws(WarrenError) {
    self.init(
      hostIP: wire.hostIp, hostPort: try Self.port(wire.hostPort), containerPort: try Self.port(wire.containerPort),
      transport: try TransportProtocol(wire: wire.protocol, default: .tcp, field: "PublishedPort.protocol"))
    isMesh = wire.mesh
    isAssigned = wire.assigned
    servesIPv6 = wire.ipv6
    if wire.hasPublic { isPublic = wire.public }
    if wire.hasPublicNodes { publicNodes = wire.publicNodes.nodeIds.map { NodeID($0) } }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_PublishedPort {
    .with {
      $0.hostIp = hostIP
      $0.hostPort = UInt32(hostPort)
      $0.containerPort = UInt32(containerPort)
      $0.protocol = Warren_V1_Protocol(transport)
      $0.mesh = isMesh
      $0.assigned = isAssigned
      $0.ipv6 = servesIPv6
      if let isPublic { $0.public = isPublic }
      if let publicNodes { $0.publicNodes = .with { $0.nodeIds = publicNodes.map(\.rawValue) } }
      $0.restore(unknown)
    }
  }

  private static func port(_ number: UInt32) throws(WarrenError) -> UInt16 {
    guard let port = UInt16(exactly: number) else {
      throw WarrenError(
        .invalidArgument, "published port \(number) is not valid; it is out of range; use ports from 1 to 65535")
    }
    return port
  }
}
