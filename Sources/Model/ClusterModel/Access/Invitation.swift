/// The right to log one browser in to the dashboard. Only a hash of its code is stored.
package struct Invitation: Hashable, Sendable {
  /// SHA-256 of the code, in lower-case hexadecimal.
  package var codeHash = ""
  /// The name, the role and the stacks of the context that the browser gets.
  package var name: String
  package var role: IssuedContext.Role
  package var stacks: [String] = []
  /// The caller that made the invitation, in the format of `AuditRecord.caller`.
  package var issuer = ""
  /// The serial number of the issuer's context. Nil for a caller on the unix socket.
  package var issuerSerial: String?
  package var expiresAt = Timestamp.epoch
  package var unknown = UnknownFields()

  package init(name: String, role: IssuedContext.Role) {
    self.name = name
    self.role = role
  }
}
