/// A container's use of a secret or a config. It refers to a value and never holds one, because specs are shown to
/// users, and are copied into the worker's journal and containerd's metadata.
package struct SecretReference: Hashable, Sendable {
  /// How the container gets the value.
  package enum Use: Sendable, CaseIterable {
    case secretFile, environment, configFile

    package var kind: ClusterSecret.Kind { self == .configFile ? .config : .secret }
  }

  package var name: String
  /// An absolute path, or the name of an environment variable.
  package var target: String
  package var uid: UInt32 = 0
  package var gid: UInt32 = 0
  package var mode: UInt32
  /// Whether the container's user owns the file, instead of `uid`. This is a flag because only the node can resolve a
  /// user name to a uid.
  package var isOwnedByUser = false
  /// The secret's id. A manager records it with `version`, so that rolling back a service restores the old value.
  package var secretID = SecretID("")
  /// The secret's version; 0 until a manager pins the reference.
  package var version: UInt64 = 0
  package var unknown = UnknownFields()

  package init(name: String, target: String, mode: UInt32 = 0) {
    self.name = name
    self.target = target
    self.mode = mode
  }

  package var isPinned: Bool { version != 0 }
  package var valueID: SecretValue.ID { SecretValue.id(of: secretID, version: version) }

  /// Pins the reference to the secret's current version.
  package mutating func pin(to secret: ClusterSecret) {
    (name, secretID, version) = (secret.name, secret.id, secret.version)
  }
}

extension ContainerSpec {
  package var usesSecrets: Bool { !secrets.isEmpty || !secretEnv.isEmpty || !configs.isEmpty }

  package var secretReferences: [(use: SecretReference.Use, reference: SecretReference)] {
    secrets.map { (.secretFile, $0) } + secretEnv.map { (.environment, $0) } + configs.map { (.configFile, $0) }
  }

  package mutating func updateSecretReferences(_ body: (SecretReference.Use, inout SecretReference) throws -> Void)
    rethrows
  {
    for index in secrets.indices { try body(.secretFile, &secrets[index]) }
    for index in secretEnv.indices { try body(.environment, &secretEnv[index]) }
    for index in configs.indices { try body(.configFile, &configs[index]) }
  }
}
