package import GRDB
import GRDBSQLite

/// Keeps room in the files of an SQLite database in WAL mode, so that it can be written while its disk is full.
///
/// SQLite reuses the pages of deleted rows, and reuses its write-ahead log after each checkpoint. A database whose
/// content does not grow can therefore be written for any length of time. File controls:
/// https://www.sqlite.org/c3ref/c_fcntl_begin_atomic_write.html
package struct DatabaseReserve: Sendable {
  /// The reserve for the write-ahead log, which is more than the log holds between two checkpoints.
  private static let logBytes: Int64 = 6 << 20
  /// The database file grows in steps of this size.
  private static let stepBytes: Int64 = 4 << 20
  private static let mostBytes: Int64 = 1 << 30

  private let path: String

  package init(of path: String) { self.path = path }

  /// Whether the disk is so full that the database must not release any of its reserved space.
  package var isNeeded: Bool { Allocation.isScarce(at: path) }

  /// The checkpoint mode that empties the write-ahead log. While the disk is nearly full, the file keeps its blocks.
  package var emptyingCheckpoint: Database.CheckpointMode { isNeeded ? .restart : .truncate }

  /// Grows the file to twice the size of its content (room for a snapshot), plus one step. Writes nothing if the
  /// reserve is complete, or if the disk has no room for it.
  package func renew(_ database: Database) throws {
    guard database.sqliteConnection != nil else { return }
    retain(database)
    Allocation.reserve(Self.logBytes, in: path + "-wal")
    let query =
      "SELECT (page_count - freelist_count) * page_size "
      + "FROM pragma_page_count, pragma_freelist_count, pragma_page_size"
    let used = try Int64.fetchOne(database, sql: query) ?? 0
    var wanted = min((2 * used / Self.stepBytes + 2) * Self.stepBytes, Self.mostBytes)
    let size = Allocation.size(of: path)
    guard wanted > size, Allocation.hasRoom(for: wanted - size, at: path) else { return keepSize(size, of: database) }
    keepSize(wanted, of: database)
    sqlite3_file_control(database.sqliteConnection, "main", SQLITE_FCNTL_SIZE_HINT, &wanted)
  }

  /// Keeps the space that an earlier process reserved, if the disk is nearly full. Call this before running any
  /// statement on a new connection.
  package func adopt(_ database: Database) throws {
    guard isNeeded else { return }
    keepSize(Allocation.size(of: path), of: database)
    // In exclusive mode the write-ahead log's index stays in memory. Otherwise it is a new file, which needs space.
    try database.execute(sql: "PRAGMA locking_mode = EXCLUSIVE")
  }

  /// If the disk is nearly full, keeps the write-ahead log and its reserved space for the next process. Otherwise
  /// SQLite deletes the log when the connection is closed.
  package func retain(_ database: Database) {
    guard database.sqliteConnection != nil else { return }
    var isPersistent: Int32 = isNeeded ? 1 : 0
    sqlite3_file_control(database.sqliteConnection, "main", SQLITE_FCNTL_PERSIST_WAL, &isPersistent)
  }

  /// Keeps checkpoints from shrinking the file. They truncate to whole chunks, so the chunk size is set to `bytes`.
  private func keepSize(_ bytes: Int64, of database: Database) {
    // Skip a file whose size is not a multiple of `stepBytes`. It has no reserve to keep, and this chunk size would
    // make it double when it next grows.
    guard bytes.isMultiple(of: Self.stepBytes), var chunk = Int32(exactly: bytes) else { return }
    sqlite3_file_control(database.sqliteConnection, "main", SQLITE_FCNTL_CHUNK_SIZE, &chunk)
  }
}
