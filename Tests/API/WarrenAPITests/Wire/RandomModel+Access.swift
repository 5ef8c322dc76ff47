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
    value.isBrowser = bool()
    value.client = text()
    value.unknown = unknown()
    return value
  }

  mutating func token() -> JoinToken {
    var value = JoinToken(id: Identifier(text()), role: pick([.manager, .worker]), expiresAt: time())
    value.meta = meta()
    if bool() { value.rotatedAt = time() }
    value.unknown = unknown()
    return value
  }

  mutating func dashboardSettings() -> DashboardSettings {
    var value = DashboardSettings(sealedKeys: Array(text().utf8))
    value.host = text()
    value.listen = HostPort(host: pick(["", "::1", "10.0.0.1"]), port: int(1...65535))
    value.proxyURL = text()
    value.linksByAddress = bool()
    value.invitations = list { $0.invitation() }
    value.unknown = unknown()
    return value
  }

  private mutating func invitation() -> Invitation {
    var value = Invitation(name: text(), role: pick(IssuedContext.Role.allCases))
    value.codeHash = text()
    value.validity = optional { $0.duration() }
    value.stacks = texts()
    value.issuer = text()
    value.issuerSerial = optional { "0" + $0.text() }
    value.expiresAt = time()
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
    value.isAccepted = pick([false, true])
    value.reason = text()
    value.unknown = unknown()
    return value
  }
}
