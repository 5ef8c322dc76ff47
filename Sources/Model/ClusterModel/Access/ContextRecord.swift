/// A record of an exported client credential, kept so that the cluster can warn before its certificate expires.
package struct ContextRecord: Hashable, Sendable {
  package var name: String
  package var serial: String
  package var expiresAt: Timestamp

  package init(name: String, serial: String, expiresAt: Timestamp) {
    self.name = name
    self.serial = serial
    self.expiresAt = expiresAt
  }
}
