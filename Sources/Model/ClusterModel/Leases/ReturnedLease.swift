/// A primary's promise, at its machine's shutdown, that the standby's copy has all of its writes. It holds until a
/// later daemon of the primary gets a lease. See docs/design/failover.md.
package struct ReturnedLease: Hashable, Sendable {
  /// The `NodeDescription.startedAt` of the daemon that made the copy.
  package var daemon: Timestamp
  /// The standby group's generation, which also fixes its nodes and its data.
  package var generation: UInt64

  package init(by daemon: Timestamp, generation: UInt64) {
    self.daemon = daemon
    self.generation = generation
  }
}
