/// A context (a named client credential) that the cluster has issued. The id is its certificate's serial number.
package struct IssuedContext: Hashable, Sendable, Identifiable {
  package enum Role: UInt8, Sendable, CaseIterable {
    case admin = 1
    case viewer, deployer
  }

  package let id: Identifier<IssuedContext>
  package var meta = Meta()
  package var name: String
  package var role: Role
  /// The stacks that a deployer may change.
  package var stacks: [String] = []
  /// The caller that issued the context, in the format of `AuditRecord.caller`. Empty if an earlier release issued it.
  package var issuer = ""
  /// The chain of issuers: the context that issued this one, then that context's issuer, and so on.
  package var ancestors: [Identifier<IssuedContext>] = []
  package var expiresAt: Timestamp
  package var lastUsedAt: Timestamp?
  package var revokedAt: Timestamp?
  /// Whether this credential was issued to a browser at a dashboard login. The certificate carries the same flag.
  package var isBrowser = false
  /// The browser and its address at the login, as the dashboard's process reported them.
  package var client = ""
  package var unknown = UnknownFields()

  package init(serial: String, name: String, role: Role, expiresAt: Timestamp) {
    id = Identifier(serial)
    self.name = name
    self.role = role
    self.expiresAt = expiresAt
  }

  package func isValid(at now: Timestamp) -> Bool { revokedAt == nil && now < expiresAt }

  /// When its user should be told to renew it: two weeks before its end, or for the last quarter of a short lifetime.
  package var renewalTime: Timestamp { expiresAt + min(.seconds(14 * 86_400), (expiresAt - meta.createdAt) / 4) * -1 }
}
