package typealias SecretID = Identifier<ClusterSecret>

/// A secret, config or registry login. Its values are separate `SecretValue` objects, to keep this record small.
package struct ClusterSecret: Hashable, Sendable, Identifiable {
  package enum Kind: UInt8, Sendable, CaseIterable {
    case secret = 1
    /// Like a secret, but larger, and administrators may read it back.
    case config
    /// A registry login. The name is the registry's host, and the value is the password.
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
  /// Unique within its kind, ignoring case.
  package var name: String
  package var labels: [String: String] = [:]
  /// The current version, counted from 1.
  package var version: UInt64 = 1
  /// After a stack rollback has lowered `version`, the highest version number used so far. Otherwise 0.
  package var highestVersion: UInt64 = 0
  package var versionCreatedAt = Timestamp.epoch
  /// Whether workers must never write the value to disk (`--no-offline`).
  package var isMemoryOnly = false
  /// The user name of a registry login.
  package var username = ""
  /// Incremented when a service starts to use the secret. A transaction that updates or deletes the secret at the same
  /// time then conflicts and is retried, so it cannot miss that service.
  package var bindings: UInt64 = 0
  package var unknown = UnknownFields()

  package init(id: SecretID, kind: Kind = .secret, name: String) {
    self.id = id
    self.kind = kind
    self.name = name
  }

  /// The next version number. Numbers are never reused, because workers cache values by secret id and version.
  package var nextVersion: UInt64 { max(version, highestVersion) + 1 }

  package var currentValue: SecretValue.ID { SecretValue.id(of: id, version: version) }
}
