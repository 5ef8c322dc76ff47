import ClusterModel

/// Recognises database files, because mixing files from two versions of a database corrupts it.
enum DatabaseFiles {
  /// The suffixes of the files that SQLite keeps beside a database.
  static let journalSuffixes = ["-wal", "-shm", "-journal"]

  private static let suffixes = [".db", ".sqlite", ".sqlite3"]
  /// File names that mark a directory of PostgreSQL, MySQL, MariaDB, MongoDB, LMDB or Redis.
  private static let markers: Set = [
    "PG_VERSION", "ibdata1", "mysql.ibd", "aria_log_control", "WiredTiger", "data.mdb", "appendonly.aof.manifest",
  ]

  /// The directories that hold a database.
  static func directories(in tree: FileTree) -> Set<String> {
    Set(
      tree.keys.compactMap { path in
        guard let name = path.pathNames.last, let parent = path.treePaths.dropLast().last else { return nil }
        // LevelDB and RocksDB have a `MANIFEST-` file beside a `CURRENT` file.
        let isLogStructured = name.hasPrefix("MANIFEST-") && tree["\(path.dropLast(name.count))CURRENT"] != nil
        return markers.contains(name) || isLogStructured ? parent : nil
      })
  }

  /// The database file that a journal belongs to; nil if `path` is not a journal's name.
  static func owner(ofJournal path: String) -> String? {
    guard let suffix = journalSuffixes.first(where: path.hasSuffix), path.pathNames.last != suffix else { return nil }
    return String(path.dropLast(suffix.count))
  }

  static func isDatabaseName(_ path: String) -> Bool { suffixes.contains(where: path.hasSuffix) }
}
