package import ClusterModel
package import WarrenProto

extension JoinToken {
  package init(wire: Warren_V1_JoinToken) throws(WarrenError) {
    self.init(
      id: Identifier(wire.secretHash), role: try ClusterNode.Role(wire: wire.role, field: "JoinToken.role"),
      expiresAt: Timestamp(wire: wire.expiresAt))
    meta = Meta(wire: wire.meta)
    if wire.hasRotatedAt { rotatedAt = Timestamp(wire: wire.rotatedAt) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_JoinToken {
    .with {
      $0.secretHash = id.rawValue
      $0.meta = meta.wire
      $0.role = Warren_V1_Role(role)
      if expiresAt != .epoch { $0.expiresAt = expiresAt.wire }
      if let rotatedAt { $0.rotatedAt = rotatedAt.wire }
      $0.restore(unknown)
    }
  }
}
