/// The progress of verifying a backup repository. Each check reads one part of the data, until all parts are read.
package struct CheckProgress: Hashable, Sendable {
  /// The number of parts that the data is divided into.
  package var parts = 1
  package var partsRead = 0
  package var partReadAt: Timestamp?
  package var allReadAt: Timestamp?
  package var failedRead: FailedRead?

  package init() {}
}

/// Records that a check failed to read one part of a repository's data. Only a check that reads as much clears it.
package struct FailedRead: Hashable, Sendable {
  package var part: Int
  package var parts: Int
  package var error: String

  package init(part: Int, of parts: Int, error: String) {
    self.part = part
    self.parts = parts
    self.error = error
  }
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
