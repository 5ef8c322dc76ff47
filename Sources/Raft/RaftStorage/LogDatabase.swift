package import ClusterModel
import DiskReserve
import GRDB
package import Logging
import NIOConcurrencyHelpers
package import Raft

/// The durable state of one Raft member: its log, its newest snapshot, and its term and vote.
///
/// It is one SQLite database in `DIR/raft`, in WAL mode with `synchronous=FULL` (`LogSchema`). A batch of writes is one
/// transaction. Snapshots are stored in chunks, so that appends can run between them.
///
/// A member that forgets what it has acknowledged breaks Raft's safety, so damage must be detected. Every row has a
/// checksum, `WriteAheadLogScan` finds corruption that SQLite would silently skip, and `AcknowledgedMark` finds a lost
/// tail. A damaged log is refused with `.dataLoss`; `LogRecovery` salvages or replaces it.
///
/// Every call blocks and may sync the disk, so call it from a dedicated thread, never from the cooperative pool. After
/// any failure other than `.resourceExhausted`, the disk's content is unknown and the process must restart.
package final class LogDatabase: MemberStorage {
  struct State {
    var lastIndex: LogIndex = 0
    var hardState = HardState()
    var snapshot: LogSnapshotInfo
    /// The approximate number of bytes written since the last checkpoint.
    var unchecked = 0
  }

  private let place: LogLocation
  package let identity: LogIdentity
  let queue: DatabaseQueue
  let logger: Logger
  let state: NIOLockedValueBox<State>
  let mark: AcknowledgedMark
  private let lock: DirectoryLock

  /// Whether the data directory holds a log, or any remains of one.
  package static func exists(dataDirectory: String) -> Bool {
    let location = LogLocation(dataDirectory: dataDirectory)
    return [location.database, location.writeAheadLog, location.mark].contains(where: FileSystem.exists)
      || location.recoveryWasInterrupted
  }

  /// Creates an empty log and opens it. A crash leaves either no log or a complete one.
  /// - Parameter founders: the initial voters; nil means only this member. A member that joins an existing cluster
  ///   passes an empty set, because it learns the configuration from the leader.
  /// - Throws: `.alreadyExists` if there is a log.
  package static func create(
    dataDirectory: String, identity: LogIdentity, founders: MemberSet? = nil, logger: Logger
  ) throws -> LogDatabase {
    let location = LogLocation(dataDirectory: dataDirectory)
    try FileSystem.makeDirectories(dataDirectory)
    let lock = try location.lock()
    if exists(dataDirectory: dataDirectory) {
      throw WarrenError(
        .alreadyExists,
        "\(location.directory) already holds a cluster's log. Start it with: warren start --data-dir \(dataDirectory)")
    }
    let beginning = LogSnapshotInfo(
      index: 0, term: 0, configuration: ConfigurationState(voters: founders ?? [MemberID(rawValue: identity.memberID)]),
      size: 0)
    try location.translating {
      try LogSchema.build(in: location.unfinished, identity: identity, snapshot: beginning) { _ in }
    }
    try FileSystem.rename(location.unfinished, to: location.directory)
    try FileSystem.sync(dataDirectory)
    return try LogDatabase(location: location, lock: lock, logger: logger)
  }

  /// Opens a log and checks that nothing is missing from it. The checksums of entries and snapshot chunks are verified
  /// later, when they are read.
  /// - Throws: `.notFound` if there is no log; `.failedPrecondition` if another process has the log open; `.dataLoss`
  ///   if the log is damaged, with the repair command in the message.
  package static func open(dataDirectory: String, logger: Logger) throws -> LogDatabase {
    let location = LogLocation(dataDirectory: dataDirectory)
    guard exists(dataDirectory: dataDirectory) else {
      throw WarrenError(
        .notFound, "\(dataDirectory) holds no cluster. Make one with: warren cluster init --data-dir \(dataDirectory)")
    }
    let lock = try location.lock()
    return try LogDatabase(location: location, lock: lock, logger: logger)
  }

  private init(location: LogLocation, lock: DirectoryLock, logger: Logger) throws {
    place = location
    self.lock = lock
    self.logger = logger
    if location.recoveryWasInterrupted { throw location.damage("an earlier recovery was interrupted.") }
    guard FileSystem.exists(location.database) else {
      throw location.damage("the file \(location.database) is missing.")
    }
    try FileSystem.makePrivateDirectory(location.directory)
    try WriteAheadLogScan.verify(location)
    (queue, identity, mark, state) = try location.translating {
      let queue = try LogSchema.connect(to: location.database)
      try queue.writeWithoutTransaction { try LogSchema.upgrade($0, location) }
      let (identity, snapshot) = try queue.read {
        (try LogSchema.readIdentity($0, location), try LogSnapshotInfo.read($0, location))
      }
      let mark = try AcknowledgedMark(path: location.mark, of: FileSystem.identity(of: location.database))
      return (queue, identity, mark, NIOLockedValueBox(State(snapshot: snapshot)))
    }
    try verifyComplete()
    try discardTornTransaction()
  }

  private var reserve: DatabaseReserve { DatabaseReserve(of: place.database) }

  /// Empties the write-ahead log. Otherwise `WriteAheadLogScan` could mistake the remains of a torn transaction for
  /// corruption after the next power cut.
  private func discardTornTransaction() throws {
    let mode = reserve.emptyingCheckpoint
    // A restart checkpoint keeps the WAL file, so only a new salt in its header invalidates the old frames. SQLite
    // changes the salt only if the file contains a complete transaction, so commit a trivial transaction first.
    if mode == .restart { _ = try? write { try $0.execute(sql: "PRAGMA user_version = 0") } }
    try checkpoint(mode)
  }

  /// Reserves disk space for further writes (`DatabaseReserve`). Call this periodically.
  package func renewReserve() async throws {
    try await queue.writeWithoutTransaction { [reserve] in try reserve.renew($0) }
  }

  package var location: LogLocation { place.among(snapshot.configuration != identity.alone) }

  /// Checks that the entries start right after the snapshot, have no gaps, and reach the last acknowledged index.
  private func verifyComplete() throws {
    let covered = snapshot.index
    let (first, last, count, hardState) = try location.translating {
      try queue.writeWithoutTransaction { database in
        let row = try Row.fetchOne(database, sql: #"SELECT min("index"), max("index"), count(*) FROM entries"#)
        try LogSnapshotInfo.dropStrayChunks(
          database, keeping: snapshot, and: LogSnapshotInfo.readIncoming(database, location))
        return (row?[0] as Int64?, row?[1] as Int64?, row?[2] as Int64? ?? 0, try HardState.read(database, location))
      }
    }
    var lastIndex = covered
    if let first, let last {
      guard first == Int64(covered) + 1, last - first + 1 == count else {
        throw location.damage("entries are missing between \(covered) and \(last).")
      }
      lastIndex = UInt64(last)
    }
    let acknowledged = mark.index
    if let acknowledged, acknowledged > lastIndex {
      throw location.damage("it ends at entry \(lastIndex), but entry \(acknowledged) was acknowledged once.")
    }
    // Without a valid `AcknowledgedMark`, the log is a copy. A single manager accepts it as better than nothing. A
    // manager with peers must refuse it, because the copy may lack later votes and acknowledged entries.
    if acknowledged == nil, location.isAmongOthers, lastIndex > 0 || !hardState.isEmpty {
      throw location.damage("its files are not those that this manager wrote, but a copy of unknown age.")
    }
    guard hardState.commit <= lastIndex else {
      throw location.damage("it ends at entry \(lastIndex), but entry \(hardState.commit) was committed once.")
    }
    state.withLockedValue {
      $0.lastIndex = lastIndex
      $0.hardState = hardState
    }
    if acknowledged == nil { try mark.establish(lastIndex, in: location.directory) } else { mark.record(lastIndex) }
  }

  /// The index of the last entry, or of the snapshot when no entry follows it.
  package var lastIndex: LogIndex { state.withLockedValue { $0.lastIndex } }
  package var hardState: HardState { state.withLockedValue { $0.hardState } }
  package var snapshot: LogSnapshotInfo { state.withLockedValue { $0.snapshot } }

  /// Writes the batch in one transaction. On return the whole batch is durable; after `.resourceExhausted` none of it
  /// is stored. An entry that overwrites another also removes all later entries.
  package func write(_ batch: [LogWrite]) throws(WarrenError) {
    let before = state.withLockedValue { $0 }
    let change = try refusing { () throws(LogWriteError) in
      try LogChange(batch, to: before.hardState, snapshot: before.snapshot.index, last: before.lastIndex)
    }
    let hardState = batch.contains { $0.hardState != nil } ? change.hardState : nil
    guard hardState != nil || batch.contains(where: { !$0.entries.isEmpty }) else { return }
    if change.keptIndex < before.lastIndex { mark.lower(to: change.keptIndex) }
    try write { database in
      try hardState?.insert(into: database)
      var end = before.lastIndex
      for entries in batch.map(\.entries) where !entries.isEmpty {
        if entries[0].index <= end {
          try database.execute(sql: #"DELETE FROM entries WHERE "index" >= ?"#, arguments: [Int64(entries[0].index)])
        }
        for entry in entries { try entry.insert(into: database) }
        end = entries[0].index + UInt64(entries.count) - 1
      }
    }
    mark.record(change.lastIndex)
    let size = batch.reduce(0) { $0 + $1.entries.totalSize + 64 * $1.entries.count }
    state.withLockedValue {
      $0.lastIndex = change.lastIndex
      $0.hardState = change.hardState
      $0.unchecked += size + 3 * 4096
    }
  }

  /// Runs `body` in a transaction. If the disk is full, checkpoints the write-ahead log so that its space can be
  /// reused, and tries once more.
  @discardableResult
  func write<Result>(_ body: (Database) throws -> Result) throws(WarrenError) -> Result {
    try location.translating {
      do {
        return try queue.write(body)
      } catch DatabaseError.SQLITE_FULL {
        try queue.inDatabase { _ = try $0.checkpoint(.passive) }
        return try queue.write(body)
      }
    }
  }

  /// Runs a validation, and turns its `LogWriteError` into a `WarrenError` that asks for a bug report.
  func refusing<Result>(_ check: () throws(LogWriteError) -> Result) throws(WarrenError) -> Result {
    do { return try check() } catch {
      throw WarrenError(.internalError, "\(error). Nothing was stored; report this as a bug of warren.")
    }
  }

  /// Returns the entries after `index` that fit into `byteLimit`: at least one, unless `index` is the end of the log.
  /// - Throws: `.dataLoss` at the first missing or corrupt entry.
  package func readEntries(after index: LogIndex, byteLimit: Int) throws(WarrenError) -> [Entry] {
    try read { database in
      var entries: [Entry] = []
      var size = 0
      let rows = try Row.fetchCursor(
        database, sql: #"SELECT "index", term, kind, data, checksum FROM entries WHERE "index" > ? ORDER BY "index""#,
        arguments: [Int64(index)])
      while size < byteLimit, let row = try rows.next() {
        let entry = try Entry(row, location)
        guard entry.index == index + UInt64(entries.count) + 1 else {
          throw location.damage("entry \(index + UInt64(entries.count) + 1) is missing.")
        }
        size += entry.data.count
        entries.append(entry)
      }
      return entries
    }
  }

  /// Checkpoints the write-ahead log into the database once about 4 MiB have been written. Call it now and then after
  /// writes.
  package func checkpointIfNeeded() throws(WarrenError) {
    if state.withLockedValue({ $0.unchecked > Self.checkpointSize }) { try checkpoint(.passive) }
  }

  private func checkpoint(_ mode: Database.CheckpointMode) throws(WarrenError) {
    do {
      try location.translating { try queue.inDatabase { _ = try $0.checkpoint(mode) } }
      state.withLockedValue { $0.unchecked = 0 }
    } catch {
      guard error.code == .resourceExhausted else { throw error }
      // A failed checkpoint loses nothing: the data stays in the write-ahead log until a later checkpoint succeeds.
      logger.warning("log.checkpoint.postponed", metadata: ["reason": "\(error)"])
    }
  }

  private static let checkpointSize = 4 << 20

  /// Runs a read, or throws if the database is closed. GRDB's own `read` crashes after `close`, and the transport may
  /// ask for snapshot chunks until the process exits.
  func read<Result>(_ body: (Database) throws -> Result) throws(WarrenError) -> Result {
    try location.translating {
      try queue.inDatabase { database in
        guard database.sqliteConnection != nil else {
          throw WarrenError(.cancelled, "The log in \(location.directory) is closed.")
        }
        return try body(database)
      }
    }
  }

  /// Closes the database and releases the directory lock. Later reads and writes throw.
  package func close() throws(WarrenError) {
    queue.inDatabase(reserve.retain)
    try location.translating { try queue.close() }
    lock.release()
  }
}
