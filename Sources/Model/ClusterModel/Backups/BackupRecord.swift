/// The latest attempt and the latest success of one subject at one destination.
package struct BackupRecord: Hashable, Sendable, Identifiable {
  /// The subjects besides volumes. The leader does this work.
  package static let state = "cluster state"
  package static let pruning = "pruning"
  package static let check = "check"
  package static let imagePrefix = "image "
  package static let drillPrefix = "drill "

  package var meta = Meta()
  package var destinationID: BackupDestination.ID
  /// A volume's id, one of the constants above, or a prefix with the name of an image or a stack.
  package var subject: String
  package var attemptedAt: Timestamp?
  /// The other fields but `attemptedAt` still describe the attempt before.
  package var isRunning = false
  /// Empty after a success.
  package var error = ""
  /// The attempt left a snapshot that lacks files.
  package var isIncomplete = false
  /// Since the last success.
  package var failures = 0

  // Of the last success.
  package var succeededAt: Timestamp?
  package var snapshotID = ""
  package var sizeBytes: Int64 = 0
  package var frozenFor = Duration.zero
  /// The repository is on the file system of the data.
  package var sharesDisk = false
  /// Something that the owner should know although the attempt succeeded.
  package var warning = ""
  /// Set while the volume's backups are empty: the time of its last backup that had data.
  package var lastDataAt: Timestamp?

  // Only of the subject `check`.
  package var progress: CheckProgress?
  package var damage: BackupDamage?
  package var unknown = UnknownFields()

  package init(_ subject: String, at destination: BackupDestination.ID) {
    self.subject = subject
    destinationID = destination
  }

  package var id: Identifier<BackupRecord> { Identifier("\(destinationID)/\(subject)") }

  package mutating func succeed(at time: Timestamp) {
    isRunning = false
    error = ""
    isIncomplete = false
    failures = 0
    succeededAt = time
  }

  package mutating func fail(_ reason: String, isIncomplete: Bool = false) {
    isRunning = false
    error = reason.clipped(toBytes: 2048)
    self.isIncomplete = isIncomplete
    failures += 1
  }
}
