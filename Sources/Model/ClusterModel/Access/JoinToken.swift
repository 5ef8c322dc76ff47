/// A token that lets a new node join the cluster. Only a hash of its secret half is stored.
package struct JoinToken: Hashable, Sendable, Identifiable {
  /// SHA-256 of the token's secret half, lower-case hexadecimal.
  package var id: Identifier<JoinToken>
  package var meta = Meta()
  package var role: ClusterNode.Role
  package var expiresAt: Timestamp
  /// The time at which token rotation invalidated this token. The record is kept so that a machine that still presents
  /// the token can be told why it is refused.
  package var rotatedAt: Timestamp?
  package var unknown = UnknownFields()

  package init(id: Identifier<JoinToken>, role: ClusterNode.Role, expiresAt: Timestamp) {
    self.id = id
    self.role = role
    self.expiresAt = expiresAt
  }
}
