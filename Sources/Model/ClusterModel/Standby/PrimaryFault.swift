/// Why the primary of a standby group cannot serve its data, although its daemon still sends heartbeats.
package struct PrimaryFault: Hashable, Sendable {
  package enum Kind: UInt8, Sendable {
    case disk = 1
    case runtime
    case mesh
    /// The machine is shutting down, and has given its lease back.
    case shutdown
  }

  package var kind: Kind
  package var since: Timestamp

  package init(_ kind: Kind, since: Timestamp) {
    self.kind = kind
    self.since = since
  }

  /// How long the fault must last before an automatic failover, which loses writes, may begin.
  ///
  /// A disk fault needs no wait, because a file system stays read-only until it is repaired, and a stall is reported
  /// only after a minute. A runtime fault has the longest wait, because containers keep running while containerd
  /// restarts. A mesh fault is reported only after the path has already been down for a while.
  package var grace: Duration {
    switch kind {
    case .disk, .shutdown: .zero
    case .runtime: .seconds(60)
    case .mesh: .seconds(20)
    }
  }

  /// The fault in words that follow the node's name in a message, such as `is cut off from the mesh`.
  package var text: String {
    switch kind {
    case .disk: "cannot write to the data's file system"
    case .runtime: "cannot use its container runtime"
    case .shutdown: "is shutting down"
    case .mesh: "is cut off from the mesh"
    }
  }
}
