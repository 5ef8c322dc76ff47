/// The durable storage of one member: the log, the newest snapshot, the hard state, and the chunks of a snapshot that
/// is being received.
///
/// **Durability.** Once a write call returns, its data survives a crash. A crash during the call keeps all earlier data
/// and a prefix of this call's writes. Writes are stored in order, and each write's hard state is stored before its
/// entries. A torn write is never read back as valid.
///
/// **Errors.** A write that is inconsistent with the stored log is rejected, and reading corrupt data throws. These
/// errors change nothing on disk, and neither does a write that fails on a full disk. After any other error the disk's
/// content is unknown, and the caller must exit.
///
/// Write calls must not overlap. `RaftStorage` implements the protocol with a database, and `RaftSimulator` with a disk
/// that injects faults. `LogStorageTests` checks both against this contract.
package protocol LogStorage<Failure> {
  associatedtype Failure: Error

  var hardState: HardState { get }
  /// The newest snapshot. Before the first snapshot is taken, this is a placeholder at index 0 without data.
  var snapshot: LogSnapshotInfo { get }
  /// The index of the last entry, or of the snapshot when no entry follows it.
  var lastIndex: LogIndex { get }

  /// Returns as many entries after `index` as fit into `byteLimit`. The result has at least one entry unless `index` is
  /// the end of the log. `index` must not be below the snapshot's index.
  func readEntries(after index: LogIndex, byteLimit: Int) throws(Failure) -> [Entry]

  /// Loads the log that a member starts with: all entries since the last compaction.
  func stableLog() throws(Failure) -> StableLog

  /// Writes hard states and entries. An entry that overwrites another also removes all later entries. The term and the
  /// commit index never decrease, a vote never changes within its term, and committed entries are never overwritten.
  func write(_ batch: [LogWrite]) throws(Failure)

  // MARK: Snapshots

  /// Reads the newest snapshot with all its data. Returns nil if there is no snapshot.
  func readSnapshot() throws(Failure) -> (info: LogSnapshotInfo, data: [UInt8])?

  func readSnapshotChunk(_ number: Int, of info: LogSnapshotInfo) throws(Failure) -> [UInt8]

  /// Stores one chunk of a snapshot. The chunk is not used until the snapshot is adopted or installed.
  func writeSnapshotChunk(_ number: Int, _ data: [UInt8], of info: LogSnapshotInfo) throws(Failure)

  /// Makes a locally taken snapshot the newest snapshot, and removes the log entries that it covers. All of the
  /// snapshot's chunks must already be stored.
  func adoptSnapshot(_ info: LogSnapshotInfo) throws(Failure)

  /// Starts or resumes receiving a snapshot from the leader. Discards any other partly received snapshot.
  /// - Returns: the number of the first missing chunk.
  func receiveSnapshot(_ info: LogSnapshotInfo) throws(Failure) -> Int

  /// Returns the snapshot that is being received, including one whose transfer a restart interrupted.
  func incomingSnapshot() throws(Failure) -> LogSnapshotInfo?

  /// Replaces the whole log with a fully received snapshot from the leader, and writes the hard state with it.
  func installSnapshot(_ info: LogSnapshotInfo, hardState: HardState) throws(Failure)

  /// Removes one chunk of an obsolete snapshot, or returns false if there is no such chunk. The newest snapshot, the
  /// snapshot being received, and the snapshots whose indexes are in `others` are kept.
  func removeStaleChunk(keeping others: Set<LogIndex>) throws(Failure) -> Bool

  /// Does periodic maintenance, such as a database checkpoint. Call it now and then after writes.
  func checkpointIfNeeded() throws(Failure)

  func close() throws(Failure)
}

extension LogStorage {
  package func stableLog() throws(Failure) -> StableLog {
    let metadata = snapshot.metadata
    return StableLog(
      base: LogPosition(term: metadata.term, index: metadata.index),
      entries: try readEntries(after: metadata.index, byteLimit: .max),
      snapshot: metadata.index > 0 ? Snapshot(metadata: metadata) : nil)
  }

  package func checkpointIfNeeded() throws(Failure) {}
  package func close() throws(Failure) {}
}
