/// The progress of a destination's checks, which read all of its data in several parts.
package struct CheckProgress: Hashable, Sendable {
  /// The number of parts that the data is divided into.
  package var parts = 1
  package var partsRead = 0
  package var partReadAt: Timestamp?
  package var allReadAt: Timestamp?

  package init() {}
}

/// Records that a destination had unreadable data. The record is kept until all data has been read without an error.
package struct BackupDamage: Hashable, Sendable {
  package var foundAt: Timestamp
  package var text: String

  package init(_ text: String, foundAt: Timestamp) {
    self.text = text
    self.foundAt = foundAt
  }
}
