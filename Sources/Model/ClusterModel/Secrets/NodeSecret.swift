/// One version of a secret as a worker receives it, unencrypted. Printing or dumping it does not show the value.
package struct NodeSecret: Hashable, Sendable, Identifiable, CustomReflectable {
  package var id: SecretValue.ID
  package var kind: ClusterSecret.Kind
  package var name: String
  package var isMemoryOnly = false
  /// The user name of a registry login.
  package var username = ""
  /// Nil for a memory-only secret that was read back from the journal.
  package var data: [UInt8]?

  package init(id: SecretValue.ID, kind: ClusterSecret.Kind = .secret, name: String, data: [UInt8]?) {
    self.id = id
    self.kind = kind
    self.name = name
    self.data = data
  }

  package var login: RegistryLogin? {
    guard kind == .registry, let data else { return nil }
    return RegistryLogin(username: username, password: String(decoding: data, as: UTF8.self))
  }

  package var customMirror: Mirror { Mirror(self, children: ["id": id, "name": name]) }
}

/// The credentials for a registry. Printing or dumping them does not show the password.
package struct RegistryLogin: Hashable, Sendable, CustomReflectable {
  package var username: String
  package var password: String

  package init(username: String, password: String) {
    self.username = username
    self.password = password
  }

  package var customMirror: Mirror { Mirror(self, children: ["username": username]) }
}
