/// Local copies of a stack's writable data, which `stack rollback --with-data` restores. The copies on each node are
/// taken at a single point in time. They are kept in the node's trash, so they may already have been deleted.
package struct DataCheckpoint: Hashable, Sendable {
  package var takenAt: Timestamp
  package var copies: [DataLocation]
  /// The names of the stack's writable volumes and bind mounts that this checkpoint does not include.
  package var uncovered: [String]

  package init(at takenAt: Timestamp, copies: [DataLocation], uncovered: [String]) {
    self.takenAt = takenAt
    self.copies = copies
    self.uncovered = uncovered
  }

  /// The command that rolls a stack and its data back to a deploy's checkpoint.
  package static func command(forStack stack: String, deploy: UInt64) -> String {
    "warren stack rollback \(stack) --to \(deploy) --with-data"
  }
}
