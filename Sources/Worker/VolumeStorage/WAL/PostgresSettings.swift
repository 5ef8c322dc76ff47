import FileCopy
import Glibc

/// The settings that Warren gives PostgreSQL. They are in files below the container's `/dev`, which is a tmpfs. So the
/// line that includes them does nothing in a backup, in a copy, or under Docker. See docs/design/wal.md.
package enum PostgresSettings {
  package static let mostKeptMegabytes = 1024
  /// The `application_name` of the standby server's connection.
  package static let standbyName = "warren_standby"
  package static let include = "include_if_exists = '/dev/\(primaryFile)'"
  /// The directory in the standby's container that has `standbyFile`, and the socket of the relay.
  package static let standbyDirectory = "/dev/warren"
  package static let standbyFile = "standby.conf"

  static let primaryLine = "\(include) # for Warren's standby; it does nothing elsewhere\n"
  static let standbyLine = "\ninclude_if_exists = '\(standbyDirectory)/\(standbyFile)'\n"
  private static let primaryFile = "warren.conf"

  package static func ofPrimary(waits: Bool, keptMegabytes: Int) -> String {
    "wal_keep_size = \(keptMegabytes)MB\n" + (waits ? "synchronous_standby_names = '\(standbyName)'\n" : "")
  }

  package static func ofStandby(version: Int, keptMegabytes: Int) -> String {
    // A target that an old restore has left would make the server promote itself.
    var emptied = ["", "_name", "_time", "_xid", "_lsn"].map { "recovery_target\($0)" }
    emptied += ["restore_command", "recovery_end_command", "archive_cleanup_command", "primary_slot_name"]
    emptied += ["archive_command", version >= 15 ? "archive_library" : "promote_trigger_file"]
    emptied += ["listen_addresses", "synchronous_standby_names"]
    return emptied.map { "\($0) = ''\n" }.joined() + """
      primary_conninfo = 'host=\(standbyDirectory) port=5432 user=warren'
      recovery_target_timeline = latest
      recovery_min_apply_delay = 0
      wal_receiver_create_temp_slot = off
      wal_receiver_status_interval = 1s
      wal_receiver_timeout = 10s
      wal_retrieve_retry_interval = 200ms
      # A hot standby pauses when the primary's max_connections rises, and goes on acknowledging.
      hot_standby = off
      # No job of an extension may run between the promotion and the stop.
      max_worker_processes = 0
      # The service's own task then archives the new timeline.
      archive_mode = on
      # WALTail needs zeros behind the end of the log.
      wal_recycle = off
      # For the slots that a switchover carries, and for the old primary.
      wal_keep_size = \(keptMegabytes)MB
      shared_buffers = 32MB
      fsync = on
      logging_collector = off
      log_destination = stderr

      """
  }

  /// Gives a primary's container its settings. Blocks.
  /// - Parameter root: the container's root directory, which this closes.
  /// - Returns: whether the container has a file of settings.
  package static func write(_ text: String, below root: Int32) throws -> Bool {
    let directory = try Inode(root).directory(at: ["dev"])
    if text.isEmpty, try directory.entry(named: primaryFile) == nil { return false }
    try directory.replace(primaryFile, with: Array(text.utf8), mode: 0o644)
    return true
  }
}
