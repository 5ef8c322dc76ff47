package import ClusterModel
package import WarrenProto

extension Resources {
  package init(wire: Warren_V1_Resources) {
    self.init(nanoCPUs: wire.nanoCpus, memoryBytes: wire.memoryBytes)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Resources {
    .with {
      $0.nanoCpus = nanoCPUs
      $0.memoryBytes = memoryBytes
      $0.restore(unknown)
    }
  }
}
