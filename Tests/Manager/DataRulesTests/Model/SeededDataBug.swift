/// A fault that the model adds to the managers or the nodes, to show that the judge notices it.
enum SeededDataBug: CaseIterable {
  /// A deploy does not ask the nodes what they have.
  case emptySurvey
  /// The records of paths vanish with their services, as pins did.
  case dropsPaths
  /// After a restore, tasks start on the backup's records, without the nodes' notes.
  case skipsVerification
  /// `volume prune` keeps only what the next task would mount.
  case prunesByUsers
  /// `stack delete --volumes` deletes the copy of a relative path like an ordinary volume.
  case deletesCopies
  /// After a failover or a restore, the record still names the old directory.
  case keepsOldRecord
  case skipsTrash
  /// A short disk costs the whole trash.
  case emptiesTrash
  /// A standby's second tree follows the first also while a writer fails.
  case overwritesSoundCopy
  case hidesLeftBehind
  case hidesSharing
  case hidesVolumeNote
  case makesMissingPaths
  case makesMissingVolumes
  case doesNotWaitForWriters
  case doesNotWaitForMounts
  /// The writers of a shared path get their next node before the old ones have ended.
  case movesWritersEarly

  /// The profile whose runs can show the bug.
  var profile: DataOperator.Profile {
    [.doesNotWaitForMounts, .movesWritersEarly].contains(self) ? .shared : .everything
  }
}
