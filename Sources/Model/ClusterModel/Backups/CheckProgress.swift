/// How far the checks of a destination have come in reading all of its data.
package struct CheckProgress: Hashable, Sendable {
  /// The number of parts that the data is divided into.
  package var parts = 1
  package var partsRead = 0
  package var partReadAt: Timestamp?
  package var allReadAt: Timestamp?

  package init() {}
}

/// Data of a destination was found unreadable. That holds until all of its data has been read without an error.
package struct BackupDamage: Hashable, Sendable {
  package var foundAt: Timestamp
  package var text: String

  package init(_ text: String, foundAt: Timestamp) {
    self.text = text
    self.foundAt = foundAt
  }
}
