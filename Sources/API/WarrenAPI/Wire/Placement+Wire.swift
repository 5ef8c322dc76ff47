package import ClusterModel
package import WarrenProto

extension Placement {
  package init(wire: Warren_V1_Placement) {
    self.init()
    constraints = wire.constraints
    maxPerNode = Int(wire.maxPerNode)
    spread = wire.spread
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Placement {
    .with {
      $0.constraints = constraints
      $0.maxPerNode = UInt32(clamping: maxPerNode)
      $0.spread = spread
      $0.restore(unknown)
    }
  }
}
