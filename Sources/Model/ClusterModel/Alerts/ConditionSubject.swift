/// The object that a condition or a silence is about.
package struct ConditionSubject: Hashable, Sendable, CustomStringConvertible {
  /// The kind of object, as the command line names it, such as `node`.
  package var kind: String
  package var name: String

  package init(_ kind: String, _ name: String) {
    self.kind = kind
    self.name = name
  }

  package static let cluster = Self("cluster", "")
  package static func node(_ id: NodeID) -> Self { Self("node", id.rawValue) }
  package static func stack(_ name: String) -> Self { Self("stack", name) }
  package static func service(_ name: String) -> Self { Self("service", name) }
  package static func alert(_ name: String) -> Self { Self("alert", name) }

  package var isNode: Bool { kind == "node" }
  package var description: String { name.isEmpty ? kind : "\(kind) \(name)" }
}
