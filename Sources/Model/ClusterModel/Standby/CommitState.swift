/// Whether a standby server has each commit that its primary acknowledges. Only the primary's node says so, and both
/// the leader and the standby's node store it. See docs/design/wal.md.
package struct CommitState: Hashable, Codable, Sendable {
  /// The generation of the standby group for which it holds.
  package var generation: UInt64
  /// Orders the states, so that a late message cannot undo a later one.
  package var counter: UInt64
  package var isInSync: Bool

  package init(generation: UInt64, counter: UInt64, isInSync: Bool) {
    self.generation = generation
    self.counter = counter
    self.isInSync = isInSync
  }

  /// Whether this may be stored in place of `stored`. A promotion freezes the state, so that the old primary cannot go
  /// on alone.
  package func replaces(_ stored: CommitState?, in group: StandbyGroup) -> Bool {
    group.promotion == nil && generation == group.generation && counter > stored?.counter ?? 0
  }
}
