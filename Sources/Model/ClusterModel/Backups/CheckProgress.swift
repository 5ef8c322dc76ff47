/// The progress of verifying a backup repository. Each check reads one part of the data, until all parts are read.
package struct CheckProgress: Hashable, Sendable {
  /// The number of parts that the data is divided into.
  package var parts = 1
  package var partsRead = 0
  package var partReadAt: Timestamp?
  package var allReadAt: Timestamp?

  package init() {}
}

/// Records that a check found unreadable data in a backup repository. Cleared once all data was read without error.
package struct BackupDamage: Hashable, Sendable {
  package var foundAt: Timestamp
  package var text: String

  package init(_ text: String, foundAt: Timestamp) {
    self.text = text
    self.foundAt = foundAt
  }
}
