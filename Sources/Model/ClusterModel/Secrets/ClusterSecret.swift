package typealias SecretID = Identifier<ClusterSecret>

/// A secret, config or registry login. Its values are separate objects (`SecretValue`), so that this one stays small.
package struct ClusterSecret: Hashable, Sendable, Identifiable {
  package enum Kind: UInt8, Sendable, CaseIterable {
    case secret = 1
    /// Like a secret, but larger, and administrators may read it back.
    case config
    /// Its name is the registry's host, and its value the password.
    case registry

    package var noun: String { self == .registry ? "registry login" : self == .config ? "config" : "secret" }

    package var maximumBytes: Int {
      switch self {
      case .secret: 500 << 10
      case .config: 1 << 20
      case .registry: 64 << 10
      }
    }
  }

  package var id: SecretID
  package var meta = Meta()
  package var kind: Kind
  /// Unique within its kind, without regard to case.
  package var name: String
  package var labels: [String: String] = [:]
  /// The current version, counted from 1.
  package var version: UInt64 = 1
  /// The highest version that it had, once a stack's rollback has returned to a lower one; else 0.
  package var highestVersion: UInt64 = 0
  package var versionCreatedAt = Timestamp.epoch
  /// `--no-offline`: workers never write it to disk.
  package var isMemoryOnly = false
  /// Of a registry login.
  package var username = ""
  /// Grows whenever a service starts to use the secret. That write makes a concurrent update or deletion start over,
  /// which would otherwise miss the service.
  package var bindings: UInt64 = 0
  package var unknown = UnknownFields()

  package init(id: SecretID, kind: Kind = .secret, name: String) {
    self.id = id
    self.kind = kind
    self.name = name
  }

  /// A number is never used again, because workers keep values by their ids.
  package var nextVersion: UInt64 { max(version, highestVersion) + 1 }

  package var currentValue: SecretValue.ID { SecretValue.id(of: id, version: version) }
}
