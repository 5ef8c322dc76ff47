package import ClusterModel
package import WarrenProto

extension ObjectName {
  package init(wire: Warren_V1_ObjectName) throws(WarrenError) {
    self.init(try Kind(wire: wire.kind, field: "ObjectName.kind"), wire.name)
  }

  package var wire: Warren_V1_ObjectName {
    .with {
      $0.kind = Warren_V1_ObjectKind(kind)
      $0.name = name
    }
  }
}

extension Finding {
  package init(wire: Warren_V1_Finding) throws(WarrenError) {
    self.init(
      try Kind(wire: wire.kind, field: "Finding.kind"), try ObjectName(wire: wire.object),
      on: NodeID(wire: wire.nodeID), text: wire.text)
    position = wire.position
    remedy = UInt8(exactly: wire.remedy.rawValue).flatMap(Remedy.init)
    path = wire.path
  }

  package var wire: Warren_V1_Finding {
    .with {
      $0.kind = Warren_V1_FindingKind(kind)
      $0.severity = Warren_V1_Severity(severity)
      $0.object = object.wire
      $0.nodeID = node?.rawValue ?? ""
      $0.position = position
      if let remedy { $0.remedy = Warren_V1_Remedy(remedy) }
      $0.path = path
      $0.text = text
    }
  }
}
