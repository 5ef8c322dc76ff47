/// A single-use login code for the dashboard. Only a hash of the code is stored.
package struct Invitation: Hashable, Sendable {
  /// SHA-256 of the code, in lower-case hexadecimal.
  package var codeHash = ""
  /// The name, role and stacks of the client credential that the browser receives when it logs in.
  package var name: String
  package var role: IssuedContext.Role
  package var stacks: [String] = []
  /// The caller that made the invitation, in the format of `AuditRecord.caller`.
  package var issuer = ""
  /// The serial number of the inviter's client certificate. Nil if the inviter used the unix socket.
  package var issuerSerial: String?
  package var expiresAt = Timestamp.epoch
  /// How long the login lasts. Nil in an invitation that 0.6.0 made.
  package var validity: Duration?
  package var unknown = UnknownFields()

  package init(name: String, role: IssuedContext.Role) {
    self.name = name
    self.role = role
  }
}
