/// Where backups go, when they are made and how long they are kept. See docs/guides/backups.md.
package struct BackupDestination: Hashable, Sendable, Identifiable {
  package var id: Identifier<BackupDestination>
  package var meta = Meta()
  /// Unique in the cluster, ignoring case.
  package var name: String
  /// See `RepositoryLocation`.
  package var repository: String
  package var schedule = JobSchedule("0 3 * * *")
  /// See `BackupRetention`.
  package var keep = "7d,4w,6m"
  /// The only stack whose data is backed up to this destination. If empty, all data is backed up.
  package var stack = ""
  package var maxFreeze = Duration.seconds(5)
  /// Automatic checks read all backup data once per this period. If zero, they do not read the data.
  package var verifyEvery = defaultVerifyEvery
  /// When restore drills run, as a cron expression in the time zone of `schedule`. Empty means never.
  package var drillSchedule = ""
  /// Each node's bandwidth limit in bytes per second; 0 for no limit. Restores are not limited.
  package var bandwidth: Int64 = 0
  /// The repository's credentials, sealed with the cluster's key. This field is never sent to a worker or a client.
  package var sealedCredentials: [UInt8] = []
  package var unknown = UnknownFields()

  package static let defaultVerifyEvery = Duration.seconds(30 * 86_400)

  package init(id: ID, name: String, repository: String) {
    self.id = id
    self.name = name
    self.repository = repository
  }

  /// Whether Warren prunes the repository automatically. False for restic's REST server, which is usually append-only
  /// so that no node can delete backups.
  package var isPrunedAutomatically: Bool { !repository.hasPrefix("rest:") }
}
