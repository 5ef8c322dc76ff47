import ClusterModel

extension RandomModel {
  mutating func issuedContext() -> IssuedContext {
    var value = IssuedContext(serial: text(), name: text(), role: pick(IssuedContext.Role.allCases), expiresAt: time())
    value.meta = meta()
    value.stacks = texts()
    value.issuer = text()
    value.ancestors = texts().map { Identifier($0) }
    value.lastUsedAt = optional { $0.time() }
    value.revokedAt = optional { $0.time() }
    value.unknown = unknown()
    return value
  }

  mutating func auditRecord() -> AuditRecord {
    var value = AuditRecord(id: Identifier(text()), caller: text(), action: text())
    value.meta = meta()
    value.serial = text()
    value.object = text()
    value.stacks = texts()
    value.command = text()
    value.result = pick(AuditRecord.Result.allCases)
    value.reason = text()
    value.unknown = unknown()
    return value
  }
}
