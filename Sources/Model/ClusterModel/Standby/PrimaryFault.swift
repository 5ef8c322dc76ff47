/// Why the node with the data of a standby group cannot serve it, although its daemon is heard.
package struct PrimaryFault: Hashable, Sendable {
  package enum Kind: UInt8, Sendable {
    case disk = 1
    case runtime
    case mesh
  }

  package var kind: Kind
  package var since: Timestamp

  package init(_ kind: Kind, since: Timestamp) {
    self.kind = kind
    self.since = since
  }

  /// How long it has to last before an automatic failover gives up writes for it. A file system stays read-only until
  /// it is repaired. Containers outlive a restart of containerd, and a mesh path is reported only after it has failed
  /// for a while.
  package var grace: Duration {
    switch kind {
    case .disk: .zero
    case .runtime: .seconds(60)
    case .mesh: .seconds(20)
    }
  }

  /// Follows the name of the node.
  package var text: String {
    switch kind {
    case .disk: "cannot write to the data's file system"
    case .runtime: "cannot use its container runtime"
    case .mesh: "is cut off from the mesh"
    }
  }
}
