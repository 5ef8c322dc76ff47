/// The latest attempt and the latest success of one subject, such as a volume, at one backup destination.
package struct BackupRecord: Hashable, Sendable, Identifiable {
  /// Values and prefixes of `subject` for the backup work that the leader does itself, as opposed to volume backups.
  package static let state = "cluster state"
  package static let pruning = "pruning"
  package static let check = "check"
  package static let imagePrefix = "image "
  package static let drillPrefix = "drill "

  package var meta = Meta()
  package var destinationID: BackupDestination.ID
  /// What the record is about: a volume id, `state`, `pruning`, `check`, "image IMAGE" or "drill STACK".
  package var subject: String
  package var attemptedAt: Timestamp?
  /// Whether an attempt is in progress. If so, all fields except `attemptedAt` still describe the previous attempt.
  package var isRunning = false
  /// Why the latest attempt failed. Empty after a success.
  package var error = ""
  /// Whether the latest attempt produced a snapshot in which some files are missing.
  package var isIncomplete = false
  /// While there is an error: the work's name, such as `backup of pgdata to nightly`, and the data's stack. They are
  /// stored because an event is derived from the change of this record alone.
  package var title = ""
  package var stack = ""
  /// The number of failed attempts since the last success.
  package var failures = 0
  /// Why the node skipped the data at the latest attempt, such as a path that has turned out to be a socket.
  package var exclusion = ""

  // These fields describe the last success.
  package var succeededAt: Timestamp?
  package var snapshotID = ""
  package var sizeBytes: Int64 = 0
  package var frozenFor = Duration.zero
  /// Whether the repository is on the same file system as the data.
  package var sharesDisk = false
  /// A warning for the user about an attempt that succeeded.
  package var warning = ""
  /// If the volume's latest backup is empty, the time of its last backup that contained data. Otherwise nil.
  package var lastDataAt: Timestamp?

  // These fields are set only in the record of repository checks (`subject == check`).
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
    exclusion = ""
    succeededAt = time
  }

  package mutating func exclude(because reason: String) {
    isRunning = false
    error = ""
    isIncomplete = false
    failures = 0
    exclusion = reason
  }

  package mutating func fail(_ reason: String, isIncomplete: Bool = false) {
    isRunning = false
    error = reason.clipped(toBytes: 2048)
    self.isIncomplete = isIncomplete
    failures += 1
    exclusion = ""
  }
}
