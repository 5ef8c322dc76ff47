package import ClusterModel
package import WarrenProto

extension Meta {
  package init(wire: Warren_V1_Meta) {
    self.init(
      version: wire.version, createdAt: Timestamp(wire: wire.createdAt),
      updatedAt: Timestamp(wire: wire.updatedAt))
  }

  package var wire: Warren_V1_Meta {
    .with {
      $0.version = version
      if createdAt != .epoch { $0.createdAt = createdAt.wire }
      if updatedAt != .epoch { $0.updatedAt = updatedAt.wire }
    }
  }
}

extension Identifier {
  /// Returns nil for an empty string, which is how protobuf represents an unset field.
  init?(wire: String) {
    if wire.isEmpty { return nil }
    self.init(wire)
  }
}
