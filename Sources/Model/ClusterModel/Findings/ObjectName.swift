/// Identifies a service, or a resource such as a volume, by the kind and name that files and commands use.
package struct ObjectName: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The raw values are those of `warren.v1.ObjectKind`.
  package enum Kind: UInt8, Sendable {
    case service = 3
    case secret = 6
    case volume = 7
    case config = 10
    case network = 12
  }

  package var kind: Kind
  package var name: String

  package init(_ kind: Kind, _ name: String) {
    self.kind = kind
    self.name = name
  }

  package init(_ kind: ClusterSecret.Kind, _ name: String) {
    self.init(kind == .config ? Kind.config : Kind.secret, name)
  }

  /// Nil unless the object is a secret or a config.
  package var secretKind: ClusterSecret.Kind? {
    switch kind {
    case .secret: .secret
    case .config: .config
    case .service, .volume, .network: nil
    }
  }

  /// The name in lower case, for comparisons: the cluster ignores case in names.
  package var lowercased: ObjectName { ObjectName(kind, name.lowercased()) }

  package var description: String { "\(kind) \(name)" }

  package static func < (left: Self, right: Self) -> Bool {
    (left.kind.rawValue, left.name) < (right.kind.rawValue, right.name)
  }
}
