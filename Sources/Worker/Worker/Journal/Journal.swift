package import ClusterModel
import ClusterSecurity
import DiskReserve
import Foundation
import GRDB
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The worker's SQLite database: its tasks and their progress, their secrets, and its view of the network. It lets the
/// worker resume after a crash or a reboot, even when no manager can be reached.
package final class Journal: Sendable {
  let database: DatabaseQueue
  private let reserve: DatabaseReserve
  /// The file with the key that encrypts the journal's secrets. The node's other sealing keys are not used, because
  /// they change with the node's role.
  let keyFile: PrivateFile

  /// Opens the journal, and creates it if it is missing.
  /// - Throws: `dataLoss` when the file is not a readable journal, or `failedPrecondition` when a later version of
  ///   Warren wrote it.
  package init(path: String) throws {
    keyFile = PrivateFile("\(URL(filePath: path).deletingLastPathComponent().path)/security/journal-key")
    reserve = DatabaseReserve(of: path)
    do {
      var configuration = Configuration()
      configuration.label = "warren.journal"
      configuration.prepareDatabase { [reserve] in reserve.adopt($0) }
      database = try DatabaseQueue(path: path, configuration: configuration)
      try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: path)
      try database.writeWithoutTransaction {
        try $0.execute(sql: "PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA secure_delete=ON")
      }
      if try database.read({ try Self.migrations.hasBeenSuperseded($0) }) {
        throw WarrenError(
          .failedPrecondition,
          "The worker's journal \(path) was written by a later version of Warren; start that version, or a later one")
      }
      try Self.migrations.migrate(database)
    } catch let error as WarrenError {
      throw error
    } catch let error as DatabaseError where error.resultCode == .SQLITE_BUSY {
      throw WarrenError(.failedPrecondition, "The worker's journal \(path) is in use; wait until its daemon has ended")
    } catch {
      throw WarrenError(
        .dataLoss,
        "The worker's journal \(path) cannot be read; move it away and start again: the manager reassigns its tasks",
        cause: error)
    }
  }

  /// Closes the journal, so that another process can open it at once.
  package func close() { try? database.close() }

  /// Reserves disk space for further writes (`DatabaseReserve`). Call this periodically.
  package func renewReserve() async throws {
    try await database.writeWithoutTransaction { [reserve] in try reserve.renew($0) }
  }

  /// Removes old rows from the write-ahead log. If the disk is full, the rows stay until later writes overwrite them.
  func emptyWriteAheadLog() async {
    try? await database.writeWithoutTransaction { [reserve] in
      try $0.checkpoint(reserve.emptyingCheckpoint)
      // Truncating the log freed the reserved space. Reserve it again now, before something else can fill the disk.
      try reserve.renew($0)
    }
  }

  private static var migrations: DatabaseMigrator {
    var migrator = DatabaseMigrator()
    func register(_ version: String, _ statements: String...) {
      migrator.registerMigration(version) { for statement in statements { try $0.execute(sql: statement) } }
    }
    register("1", "CREATE TABLE task (id TEXT PRIMARY KEY, body BLOB NOT NULL, progress BLOB NOT NULL) WITHOUT ROWID")
    register(
      "2", "CREATE TABLE manager (address TEXT PRIMARY KEY, node TEXT NOT NULL, weight INTEGER NOT NULL) WITHOUT ROWID")
    register("3", "CREATE TABLE founder (id INTEGER PRIMARY KEY CHECK (id = 1), number INTEGER NOT NULL)")
    register("4", "CREATE TABLE secret (id TEXT PRIMARY KEY, sealed BLOB NOT NULL)")
    register("5", "CREATE TABLE network (id TEXT PRIMARY KEY, body BLOB NOT NULL) WITHOUT ROWID")
    register("6", "CREATE TABLE catalog (id TEXT PRIMARY KEY, body BLOB NOT NULL) WITHOUT ROWID")
    register(
      "7", "CREATE TABLE backup_plan (id TEXT PRIMARY KEY, sealed BLOB NOT NULL)",
      "CREATE TABLE backup_record (id TEXT PRIMARY KEY, body BLOB NOT NULL) WITHOUT ROWID")
    register(
      "8", "CREATE TABLE standby_plan (id TEXT PRIMARY KEY, sealed BLOB NOT NULL)",
      "CREATE TABLE ingress (id TEXT PRIMARY KEY, sealed BLOB NOT NULL)")
    return migrator
  }

  /// The fields of a `TaskRecord` that the task's protobuf message lacks. They are stored as JSON.
  private struct Progress: Codable {
    var attempt: Int
    var hasStarted: Bool
    /// Nil in rows written by earlier versions of Warren, which recorded only `hasStarted`.
    var startedIn: BootID?
    var restarts: RestartDecider
    var next: TaskMachine.Next?
    var stopCause: ExitStatus.Cause?
  }

  package func save(_ record: TaskRecord) async throws {
    let id = record.task.id.rawValue
    var task = record.task
    task.status = record.status
    let body: Data = try task.wire.serializedData()
    let progress = try JSONEncoder().encode(
      Progress(
        attempt: record.attempt, hasStarted: record.startedIn != nil, startedIn: record.startedIn,
        restarts: record.restarts, next: record.next, stopCause: record.stopCause))
    try await database.write { database in
      try database.execute(
        sql: "INSERT OR REPLACE INTO task (id, body, progress) VALUES (?, ?, ?)", arguments: [id, body, progress])
    }
    // The write-ahead log may still hold an older version of this row, with unencrypted volume credentials.
    if !task.sealedVolumes.isEmpty { await emptyWriteAheadLog() }
  }

  package func remove(_ task: TaskID) async throws {
    try await database.write { database in
      try database.execute(sql: "DELETE FROM task WHERE id = ?", arguments: [task.rawValue])
    }
  }

  package func load() async throws -> [TaskRecord] {
    try await database.read { database in
      try Row.fetchAll(database, sql: "SELECT body, progress FROM task ORDER BY id").map { row in
        let task = try ClusterTask(wire: Warren_V1_Task(serializedBytes: row["body"] as Data))
        let progress = try JSONDecoder().decode(Progress.self, from: row["progress"])
        var record = TaskRecord(assigned: task)
        record.attempt = progress.attempt
        record.startedIn = progress.startedIn ?? (progress.hasStarted ? .unknown : nil)
        record.restarts = progress.restarts
        record.next = progress.next
        record.stopCause = progress.stopCause
        return record
      }
    }
  }
}
