package import ClusterModel
package import WarrenProto

extension OwnPort {
  package init(wire: Warren_V1_OwnPort) throws(WarrenError) {
    self.init(
      try Use(wire: wire.use, field: "OwnPort.use"), port: UInt16(clamping: wire.port),
      secondPort: UInt16(clamping: wire.secondPort))
    isYielded = wire.yielded
  }

  package var wire: Warren_V1_OwnPort {
    .with {
      $0.use = Warren_V1_PortUse(use)
      $0.port = UInt32(port)
      $0.secondPort = UInt32(secondPort)
      $0.yielded = isYielded
    }
  }
}

extension [PortProbe] {
  package init(wire: Warren_V1_PortProbes) throws {
    self = try wire.probes.map { PortProbe(node: NodeID($0.nodeID), host: $0.host, port: try OwnPort(wire: $0.port)) }
  }

  package var wire: Warren_V1_PortProbes {
    var message = Warren_V1_PortProbes()
    message.probes = map { probe in
      .with {
        $0.nodeID = probe.node.rawValue
        $0.host = probe.host
        $0.port = probe.port.wire
      }
    }
    return message
  }
}
