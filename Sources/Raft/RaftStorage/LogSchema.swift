import ClusterModel
import DiskReserve
import FoundationEssentials
import GRDB
import Raft

/// The database's tables, connection settings and format upgrades.
enum LogSchema {
  /// The format version. Raise it when an older warren could no longer read the database correctly.
  static let format: UInt64 = 2

  /// Opens the database. Automatic checkpoints are off, because SQLite does not report their errors. Exclusive locking
  /// lets SQLite keep the WAL index in process memory. The page cache is small (256 KiB), because entries are read only
  /// at startup.
  static func connect(to path: String) throws -> DatabaseQueue {
    var configuration = Configuration()
    configuration.label = "warren.log"
    configuration.foreignKeysEnabled = false
    let reserve = DatabaseReserve(of: path)
    configuration.prepareDatabase { database in
      reserve.adopt(database)
      try database.execute(
        sql: "PRAGMA locking_mode = EXCLUSIVE; PRAGMA wal_autocheckpoint = 0; PRAGMA cache_size = -256")
    }
    let queue = try DatabaseQueue(path: path, configuration: configuration)
    try queue.inDatabase { database in
      let mode = try String.fetchOne(database, sql: "PRAGMA journal_mode = WAL")
      try database.execute(sql: "PRAGMA synchronous = FULL")
      let synchronous = try Int.fetchOne(database, sql: "PRAGMA synchronous")
      guard mode == "wal", synchronous == 2 else {
        throw WarrenError(
          .failedPrecondition,
          "SQLite cannot keep \(path) durable (journal_mode \(mode ?? "?"), synchronous \(synchronous ?? -1)). Use another file system."
        )
      }
    }
    return queue
  }

  /// Creates a complete database in `directory`, replacing any that is there, then closes and syncs it.
  static func build(
    in directory: String, identity: LogIdentity, snapshot: LogSnapshotInfo, fill: (Database) throws -> Void
  ) throws {
    let location = directory + "/log.sqlite"
    try FileSystem.removeDirectory(directory)
    try FileSystem.makePrivateDirectory(directory)
    try FileSystem.makePrivateFile(location)
    let queue = try connect(to: location)
    try queue.write { database in
      try database.execute(
        sql: """
          CREATE TABLE metadata (
            id INTEGER PRIMARY KEY CHECK (id = 1), format INTEGER NOT NULL, cluster_id TEXT NOT NULL, node_id TEXT NOT NULL,
            member_id INTEGER NOT NULL, checksum INTEGER NOT NULL
          );
          CREATE TABLE entries (
            "index" INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, data BLOB NOT NULL, checksum INTEGER NOT NULL
          );
          CREATE TABLE snapshot (
            id INTEGER PRIMARY KEY CHECK (id = 1), "index" INTEGER NOT NULL, term INTEGER NOT NULL, size INTEGER NOT NULL,
            chunks INTEGER NOT NULL, checksum INTEGER NOT NULL, configuration BLOB NOT NULL
          );
          \(hardStateTable)
          CREATE TABLE snapshot_chunks (
            snapshot INTEGER NOT NULL, number INTEGER NOT NULL, data BLOB NOT NULL, checksum INTEGER NOT NULL, PRIMARY KEY (snapshot, number)
          );
          """)
      try database.execute(
        sql: "INSERT INTO metadata VALUES (1, ?, ?, ?, ?, ?)",
        arguments: [
          Int64(format), identity.clusterID.rawValue, identity.nodeID.rawValue, Int64(bitPattern: identity.memberID),
          Int64(identity.checksum(format: format)),
        ])
      try snapshot.insert(into: database)
      try fill(database)
    }
    try queue.close()
    try FileSystem.sync(location)
    try FileSystem.sync(directory)
  }

  /// The table for the metadata of a snapshot that is being received. It is created by the first transfer.
  static let incomingTable = """
    CREATE TABLE IF NOT EXISTS incoming_snapshot (
      id INTEGER PRIMARY KEY CHECK (id = 1), "index" INTEGER NOT NULL, term INTEGER NOT NULL, size INTEGER NOT NULL,
      chunks INTEGER NOT NULL, checksum INTEGER NOT NULL, configuration BLOB NOT NULL
    )
    """

  private static let hardStateTable = """
    CREATE TABLE hard_state (
      id INTEGER PRIMARY KEY CHECK (id = 1), term INTEGER NOT NULL, vote INTEGER NOT NULL, commit_index INTEGER NOT NULL, checksum INTEGER NOT NULL
    );
    """

  /// Upgrades a log from format 1 in one transaction. Format 1 predates replication and had only one manager, so the
  /// upgrade records a vote for that manager in term 1, and marks all entries as committed.
  static func upgrade(_ database: Database, _ location: LogLocation) throws {
    guard try UInt64.fetchOne(database, sql: "SELECT format FROM metadata") == 1 else { return }
    let identity = try readIdentity(database, location, format: 1)
    let member = MemberID(rawValue: identity.memberID)
    try database.inTransaction(.immediate) {
      let old = try Row.fetchOne(database, sql: #"SELECT "index", size, checksum FROM snapshot"#)
      var snapshot = LogSnapshotInfo(index: 0, term: 0, configuration: ConfigurationState(voters: [member]), size: 0)
      if let old {
        guard let index = (old[0] as Int64?).flatMap(UInt64.init(exactly:)), let size = old[1] as Int64?, size >= 0,
          old[2] as Int64? == Int64(LogSnapshotInfo.firstFormatChecksum(index: index, size: Int(size)))
        else { throw location.damage("the snapshot record fails its checksum.") }
        snapshot = LogSnapshotInfo(index: index, term: 1, configuration: snapshot.configuration, size: Int(size))
      }
      try database.execute(
        sql: "ALTER TABLE snapshot ADD COLUMN configuration BLOB NOT NULL DEFAULT x''; \(hardStateTable)")
      try snapshot.insert(into: database)
      let last =
        try Int64.fetchOne(database, sql: #"SELECT max("index") FROM entries"#).map { UInt64($0) } ?? snapshot.index
      if last > 0 { try HardState(term: 1, vote: member, commit: last).insert(into: database) }
      try database.execute(
        sql: "UPDATE metadata SET format = ?, checksum = ?",
        arguments: [Int64(format), Int64(identity.checksum(format: format))])
      return .commit
    }
  }

  static func readIdentity(_ database: Database, _ location: LogLocation, format wanted: UInt64 = format) throws
    -> LogIdentity
  {
    guard try database.tableExists("metadata"), let row = try Row.fetchOne(database, sql: "SELECT * FROM metadata")
    else {
      throw location.damage("\(location.database) has no identity record.")
    }
    guard let stored = row["format"] as Int64?, let format = UInt64(exactly: stored),
      let clusterID = row["cluster_id"] as String?,
      let nodeID = row["node_id"] as String?, let memberID = row["member_id"] as Int64?
    else { throw location.damage("the log's identity record cannot be read.") }
    let identity = LogIdentity(
      clusterID: ClusterID(clusterID), nodeID: NodeID(nodeID), memberID: UInt64(bitPattern: memberID))
    guard row["checksum"] as Int64? == Int64(identity.checksum(format: format)) else {
      throw location.damage("the log's identity record fails its checksum.")
    }
    guard format == wanted else {
      throw WarrenError(
        .dataLoss,
        "\(location.database) has format \(format); this warren reads format \(Self.format). Nothing was changed. "
          + "Install the version of warren that wrote it (or a newer one) and run: warren start --data-dir \(location.dataDirectory)"
      )
    }
    return identity
  }
}
