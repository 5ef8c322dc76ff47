import ClusterModel
import GRDB
import Raft

/// Repairs a damaged log for `warren cluster recover`: keeps the entries before the damage, and sets the damaged files
/// aside.
package struct LogRecovery: Sendable {
  package struct Report: Sendable, Equatable {
    package var identity: LogIdentity
    /// The last index that the intact snapshot covers; 0 without a snapshot.
    package var snapshotIndex: UInt64
    /// The last entry that can be recovered. All later ones are lost.
    package var lastIntactIndex: UInt64
    /// The highest index known to have been acknowledged.
    package var lastKnownIndex: UInt64
    /// Whether the cluster has other managers. If so, `recover` refuses to drop entries, because Raft counts on them.
    package var isAmongOthers: Bool
    /// A description of the damage for the user; nil if the log is intact.
    package var damage: String?
    /// The directory that now holds the damaged files; nil before `recover`.
    package var keptAside: String?

    package var lostEntries: UInt64 { lastKnownIndex - lastIntactIndex }
  }

  let location: LogLocation

  package init(dataDirectory: String) { location = LogLocation(dataDirectory: dataDirectory) }

  /// Reports what can be recovered, without changing the log.
  /// - Throws: `.failedPrecondition` while the log is in use; `.dataLoss` if even the start of the log is unreadable.
  package func inspect() throws -> Report {
    let lock = try location.lock()
    defer { lock.release() }
    return try salvage().report
  }

  /// Replaces the damaged log with a new log that holds the intact entries. After a crash, the log still fails to open,
  /// and this method can be called again.
  /// - Throws: `.failedPrecondition` if the manager has peers. Such a manager must use `rejoin` instead.
  package func recover() throws -> Report {
    let lock = try location.lock()
    defer { lock.release() }
    var (report, snapshot, entries, hardState) = try salvage()
    if report.isAmongOthers {
      throw WarrenError(
        .failedPrecondition, "The log in \(location.directory) is not recovered in part. \(location.adviceAmongOthers)")
    }
    try location.translating {
      try LogSchema.build(in: location.unfinished, identity: report.identity, snapshot: snapshot.info) { database in
        for (number, chunk) in snapshot.chunks.enumerated() {
          try snapshot.info.insertChunk(number, chunk, into: database)
        }
        for entry in entries { try entry.insert(into: database) }
        // Keep the term and the vote, but lower the commit index to the last intact entry.
        hardState.commit = min(hardState.commit, report.lastIntactIndex)
        if !hardState.isEmpty { try hardState.insert(into: database) }
      }
    }
    report.keptAside = try replace()
    return report
  }

  /// Moves the old log aside and the newly built log into its place. Returns the old log's new directory.
  func replace() throws -> String {
    let aside = location.setAside(location.lastSetAside + 1)
    try FileSystem.rename(location.directory, to: aside)
    try FileSystem.rename(location.unfinished, to: location.directory)
    try FileSystem.sync(location.dataDirectory)
    return aside
  }

  /// Moves the old log back if a crash interrupted `replace`.
  func undoInterrupted() throws {
    if location.recoveryWasInterrupted {
      try FileSystem.rename(location.setAside(location.lastSetAside), to: location.directory)
    }
  }

  typealias Salvage = (
    report: Report, snapshot: (info: LogSnapshotInfo, chunks: [[UInt8]]), entries: [Entry], hardState: HardState
  )

  func salvage() throws -> Salvage {
    try undoInterrupted()
    guard FileSystem.exists(location.database) else { throw hopeless("\(location.database) is missing", nil) }
    return try readCopy(salvage)
  }

  /// Runs `read` on a temporary copy of the database, because opening a database can change it.
  func readCopy<Result>(_ read: (Database) throws -> Result) throws -> Result {
    let copy = location.dataDirectory + "/raft.inspected"
    try FileSystem.removeDirectory(copy)
    defer { try? FileSystem.removeDirectory(copy) }
    try FileSystem.makePrivateDirectory(copy)
    for path in [location.database, location.writeAheadLog] where FileSystem.exists(path) {
      try FileSystem.write(FileSystem.read(path), to: copy + path.dropFirst(location.directory.count))
    }
    do {
      let queue = try LogSchema.connect(to: copy + "/log.sqlite")
      defer { try? queue.close() }
      try queue.writeWithoutTransaction { try LogSchema.upgrade($0, location) }
      return try queue.read(read)
    } catch let error as DatabaseError {
      throw hopeless("SQLite cannot read it", error)
    }
  }

  private func salvage(_ database: Database) throws -> Salvage {
    let identity = try LogSchema.readIdentity(database, location)
    let snapshot: (info: LogSnapshotInfo, chunks: [[UInt8]])
    do {
      let info = try LogSnapshotInfo.read(database, location)
      snapshot = (info, try (0..<info.chunks).map { try info.readChunk($0, database, location) })
    } catch { throw hopeless("the snapshot, on which all later entries build, is damaged", error) }
    let hardState: HardState
    do { hardState = try HardState.read(database, location) } catch {
      throw hopeless("this member's last vote is unknown", error)
    }
    var entries: [Entry] = []
    var last = snapshot.info.index
    var damage: String?
    do {
      while let row = try Row.fetchOne(
        database, sql: #"SELECT "index", term, kind, data, checksum FROM entries WHERE "index" = ?"#,
        arguments: [Int64(last + 1)])
      {
        entries.append(try Entry(row, location))
        last += 1
      }
    } catch {
      damage =
        "entry \(last + 1) cannot be read (\((error as? DatabaseError).map { "\($0.resultCode)" } ?? "its checksum is wrong"))"
    }
    let stored =
      (try? Int64.fetchOne(database, sql: #"SELECT max("index") FROM entries"#)).flatMap { UInt64(exactly: $0) } ?? 0
    let mark = try AcknowledgedMark(path: location.mark, of: FileSystem.identity(of: location.database)).index
    let known = max(last, stored, mark ?? 0, hardState.commit)
    if damage == nil, known > last {
      damage = stored > last ? "entry \(last + 1) is missing" : "the log ends at entry \(last)"
    }
    if damage == nil, (try? WriteAheadLogScan.verify(location)) == nil { damage = "the newest entries cannot be read" }
    let hasOthers = snapshot.info.configuration != identity.alone
    // The same check as in `LogDatabase.verifyComplete`.
    if damage == nil, mark == nil, hasOthers, last > 0 || !hardState.isEmpty {
      damage = "its files are not those that this manager wrote, but a copy of unknown age"
    }
    let isAmongOthers = hasOthers || entries.contains { $0.kind != .command }
    let report = Report(
      identity: identity, snapshotIndex: snapshot.info.index, lastIntactIndex: last, lastKnownIndex: known,
      isAmongOthers: isAmongOthers,
      damage: damage)
    return (report, snapshot, entries, hardState)
  }

  private func hopeless(_ what: String, _ cause: (any Error)?) -> WarrenError {
    WarrenError(
      .dataLoss,
      "The cluster's log in \(location.directory) cannot be recovered: \(what). Restore a copy of \(location.directory), or move \(location.dataDirectory) "
        + "away and restore a backup there: warren cluster restore FILE --data-dir \(location.dataDirectory)",
      cause: cause)
  }
}
