package import GRDB
import GRDBSQLite

/// Keeps room in the files of an SQLite database in WAL mode, so that it can be written while its disk is full.
///
/// SQLite reuses the pages of deleted rows, and reuses its write-ahead log after each checkpoint. So writes need no new
/// disk space unless the content grows. The `SQLITE_FCNTL` operations are documented at
/// https://www.sqlite.org/c3ref/c_fcntl_begin_atomic_write.html
package struct DatabaseReserve: Sendable {
  /// The space reserved for the write-ahead log. The log does not grow this large between two checkpoints.
  private static let logBytes: Int64 = 6 << 20
  /// The database file grows in steps of this size.
  private static let stepBytes: Int64 = 4 << 20
  private static let mostBytes: Int64 = 1 << 30

  private let path: String

  /// SQLite's usual file layer maps the write-ahead log's index from a file. On a full copy-on-write file system, such
  /// as Btrfs, a write to that mapping kills the process with SIGBUS. The layer `unix-excl` keeps the index in memory,
  /// and so locks out other processes: https://www.sqlite.org/vfs.html#standard_unix_vfses
  private static let choosesFileLayer: Void = { sqlite3_vfs_register(sqlite3_vfs_find("unix-excl"), 1) }()

  /// Create it before opening the database.
  package init(of path: String) {
    Self.choosesFileLayer
    self.path = path
  }

  /// Whether the disk is so full that the database must not release any of its reserved space.
  package var isNeeded: Bool { Allocation.isScarce(at: path) }

  /// The checkpoint mode that empties the write-ahead log. While the disk is nearly full, the file keeps its blocks.
  package var emptyingCheckpoint: Database.CheckpointMode { isNeeded ? .restart : .truncate }

  /// Grows the file to twice the size of its content, to make room for a snapshot, plus `stepBytes`. Writes nothing if
  /// the space is already reserved, or if the disk has no room.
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
  package func adopt(_ database: Database) {
    if isNeeded { keepSize(Allocation.size(of: path), of: database) }
  }

  /// If the disk is nearly full, keeps the write-ahead log and its reserved space for the next process. Otherwise
  /// SQLite deletes the log when the connection is closed.
  package func retain(_ database: Database) {
    guard database.sqliteConnection != nil else { return }
    var isPersistent: Int32 = isNeeded ? 1 : 0
    sqlite3_file_control(database.sqliteConnection, "main", SQLITE_FCNTL_PERSIST_WAL, &isPersistent)
  }

  /// Stops checkpoints from shrinking the file, by setting the chunk size to `bytes`. SQLite truncates to whole chunks.
  private func keepSize(_ bytes: Int64, of database: Database) {
    // A file whose size is not a multiple of `stepBytes` has no reserved space to keep. Skip it, because a chunk size
    // equal to its own size would double the file the next time it grows.
    guard bytes.isMultiple(of: Self.stepBytes), var chunk = Int32(exactly: bytes) else { return }
    sqlite3_file_control(database.sqliteConnection, "main", SQLITE_FCNTL_CHUNK_SIZE, &chunk)
  }
}
