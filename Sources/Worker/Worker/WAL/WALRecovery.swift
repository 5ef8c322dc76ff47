import ClusterModel
import VolumeStorage

/// Runs PostgreSQL's crash recovery on a copy with its log. The server runs in single-user mode and without a network,
/// so no client can write before Warren knows the result. See docs/design/wal.md.
struct WALRecovery: Sendable {
  private static let data = "/warren/data"
  private static let timeLimit = Duration.seconds(900)
  /// The owner's configuration may need files that only the service's container has, so it is not read. These are the
  /// settings that recovery depends on or records, by their labels in the output of pg_controldata.
  private static let recordedSettings = [
    "wal_level setting": "wal_level", "wal_log_hints setting": "wal_log_hints",
    "max_connections setting": "max_connections", "max_worker_processes setting": "max_worker_processes",
    "max_wal_senders setting": "max_wal_senders", "max_prepared_xacts setting": "max_prepared_transactions",
    "max_locks_per_xact setting": "max_locks_per_transaction",
    "track_commit_timestamp setting": "track_commit_timestamp",
    "Latest checkpoint's full_page_writes": "full_page_writes",
  ]
  private static let ownSettings = [
    "config_file=/warren/run/empty", "shared_buffers=32MB", "max_replication_slots=1000",
    // Each must be twice the size of a segment, which can be 1 GiB.
    "min_wal_size=2GB", "max_wal_size=2GB",
    // The caller syncs the whole file system afterwards.
    "fsync=off",
    // No segment is removed then. The owner's archive or replicas may still need it.
    "archive_mode=on",
  ]

  let containers: PostgresContainers

  /// - Parameter path: the data directory.
  /// - Throws: `WALProblem` if the server does not recover.
  func run(_ server: PostgresServer, on path: String) async throws -> ReplicaDirectory.RecoveryEnd {
    do {
      return try await withDeadline(Self.timeLimit) {
        let mounts = [Self.data: path, "\(Self.data)/postgresql.auto.conf": ""]
        return try await containers.run(for: server, mounts: mounts) { programs, _ in try await recover(programs) }
      }
    } catch is DeadlineExceeded {
      throw WALProblem(text: "the recovery took more than \(DurationText.format(Self.timeLimit))")
    }
  }

  private func recover(_ programs: PostgresPrograms) async throws -> ReplicaDirectory.RecoveryEnd {
    let before = try await controlData(programs)
    let recorded = Self.recordedSettings.compactMap { label, name in before[label].map { "\(name)=\($0)" } }
    let settings = (Self.ownSettings + recorded).flatMap { ["-c", $0] }
    // Recovery ends with a checkpoint, whose redo position is the end of the log that was replayed. Owners
    // rename or drop the other databases, but not template0.
    let query = AsyncStream<ExecInput> {
      $0.yield(.stdin(Array("select redo_lsn from pg_catalog.pg_control_checkpoint()\n".utf8)))
      $0.finish()
    }
    var end: WALPosition?
    try await programs.run("postgres", ["--single", "-D", Self.data] + settings + ["template0"], input: query) { line in
      if let match = line.firstMatch(of: /redo_lsn = "(.*?)"/) { end = WALPosition(lsn: match.1) }
    }
    let after = try await controlData(programs)
    guard let end, after["Database cluster state"] == "shut down",
      let checkpoint = after["Latest checkpoint location"].flatMap(WALPosition.init(lsn:))
    else { throw WALProblem(text: "the server did not say where its recovery ended") }
    return ReplicaDirectory.RecoveryEnd(log: end, checkpoint: checkpoint)
  }

  private func controlData(_ programs: PostgresPrograms) async throws -> [String: String] {
    var values: [String: String] = [:]
    try await programs.run("pg_controldata", ["-D", Self.data]) { line in
      if values.count < 200, let match = line.wholeMatch(of: /(.*?): +(.*)/) {
        values[String(match.1)] = String(match.2)
      }
    }
    return values
  }
}
