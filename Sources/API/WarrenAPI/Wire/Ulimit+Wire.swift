package import ClusterModel
package import WarrenProto

extension Ulimit {
  package init(wire: Warren_V1_Ulimit) {
    self.init(name: wire.name, soft: wire.soft, hard: wire.hard)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Ulimit {
    .with {
      $0.name = name
      $0.soft = soft
      $0.hard = hard
      $0.restore(unknown)
    }
  }
}
