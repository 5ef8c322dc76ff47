package import ClusterModel
package import WarrenProto

extension RequestRecord {
  package init(wire: Warren_V1_RequestRecord) throws(WarrenError) {
    self.init(id: Identifier(wire.requestID), method: wire.method, objectID: wire.objectID)
    previousReplicas = wire.hasPreviousReplicas ? Int(wire.previousReplicas) : nil
    meta = Meta(wire: wire.meta)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_RequestRecord {
    .with {
      $0.requestID = id.rawValue
      $0.meta = meta.wire
      $0.method = method
      $0.objectID = objectID
      if let previousReplicas { $0.previousReplicas = UInt32(clamping: previousReplicas) }
      $0.restore(unknown)
    }
  }
}
