/// Local copies of the data that a stack writes, which `stack rollback --with-data` returns to. The copies on one node
/// show one moment. They are in that node's trash, and so may have been deleted.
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

  /// The command that returns a stack to the checkpoint of a deploy.
  package static func command(forStack stack: String, deploy: UInt64) -> String {
    "warren stack rollback \(stack) --to \(deploy) --with-data"
  }
}
