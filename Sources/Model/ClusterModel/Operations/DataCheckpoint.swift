/// Local copies of the data that a stack writes, which `stack rollback --with-data` restores. All copies on one node
/// are from the same moment. They are kept in that node's trash, so they may have been deleted since.
package struct DataCheckpoint: Hashable, Sendable {
  package var takenAt: Timestamp
  package var copies: [DataLocation]
  /// The names of the volumes and paths that the stack writes, but that have no copy.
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
