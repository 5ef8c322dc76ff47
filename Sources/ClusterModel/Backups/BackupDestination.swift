/// Where backups go, when they are made and how long they are kept. See docs/guides/backups.md.
package struct BackupDestination: Hashable, Sendable, Identifiable {
  package var id: Identifier<BackupDestination>
  package var meta = Meta()
  /// Unique without regard to case.
  package var name: String
  /// See `RepositoryLocation`.
  package var repository: String
  package var schedule = JobSchedule("0 3 * * *")
  /// See `BackupRetention`.
  package var keep = "7d,4w,6m"
  /// Covers only this stack's data; empty for all data.
  package var stack = ""
  package var maxFreeze = Duration.seconds(5)
  /// Sealed with the cluster's key. Never sent to a worker or a client.
  package var sealedCredentials: [UInt8] = []
  package var unknown = UnknownFields()

  package init(id: ID, name: String, repository: String) {
    self.id = id
    self.name = name
    self.repository = repository
  }
}
