package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension IssuedContext.Role {
  package init(wire: Warren_V1_ContextRole) throws(WarrenError) {
    try self.init(wire: wire, field: "IssuedContext.role")
  }

  package var wire: Warren_V1_ContextRole { .init(self) }
}

extension IssuedContext {
  package init(wire: Warren_V1_IssuedContext) throws(WarrenError) {
    let role = try Role(wire: wire.role)
    self.init(serial: wire.serial, name: wire.name, role: role, expiresAt: Timestamp(wire: wire.expiresAt))
    meta = Meta(wire: wire.meta)
    stacks = wire.stacks
    issuer = wire.issuer
    ancestors = wire.ancestors.map { Identifier($0) }
    if wire.hasLastUsedAt { lastUsedAt = Timestamp(wire: wire.lastUsedAt) }
    if wire.hasRevokedAt { revokedAt = Timestamp(wire: wire.revokedAt) }
    isBrowser = wire.browser
    client = wire.client
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_IssuedContext {
    .with {
      $0.serial = id.rawValue
      $0.meta = meta.wire
      $0.name = name
      $0.role = role.wire
      $0.stacks = stacks
      $0.issuer = issuer
      $0.ancestors = ancestors.map(\.rawValue)
      $0.expiresAt = expiresAt.wire
      if let lastUsedAt { $0.lastUsedAt = lastUsedAt.wire }
      if let revokedAt { $0.revokedAt = revokedAt.wire }
      $0.browser = isBrowser
      $0.client = client
      $0.restore(unknown)
    }
  }
}

extension AuditRecord {
  package init(wire: Warren_V1_AuditRecord) throws(WarrenError) {
    self.init(id: Identifier(wire.id), caller: wire.caller, action: wire.action)
    meta = Meta(wire: wire.meta)
    serial = wire.serial
    object = wire.object
    stacks = wire.stacks
    command = wire.command
    result = try Result(wire: wire.result, field: "AuditRecord.result")
    isAccepted = wire.accepted
    reason = wire.reason
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_AuditRecord {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.caller = caller
      $0.serial = serial
      $0.action = action
      $0.object = object
      $0.stacks = stacks
      $0.command = command
      $0.result = .init(result)
      $0.accepted = isAccepted
      $0.reason = reason
      $0.restore(unknown)
    }
  }
}
