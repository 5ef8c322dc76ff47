/// Everything that one node needs to make its backups to one destination, even when no manager is reachable.
package struct BackupPlan: Hashable, Sendable, Identifiable {
  package struct Item: Hashable, Sendable {
    package var volume: ClusterVolume
    package var policy: BackupPolicy
    package var stack = ""
    /// The service in which the backup command runs. Empty means any service that writes to the volume.
    package var service = ""
    /// Items with the same group are saved from one point-in-time copy.
    package var group = ""
    /// Groups with the same moment share that copy too, because a service writes to an optional item among them and to
    /// the others. Empty means only the item's own group.
    package var moment = ""
    /// See `ClusterVolume.hasImplicitBackup`.
    package var isImplicit = false

    package init(_ volume: ClusterVolume, policy: BackupPolicy) {
      self.volume = volume
      self.policy = policy
    }

    /// Whether the item fails alone if its moment cannot be copied. A node of 0.8.0 would fail all of it.
    package var isOptional: Bool { isImplicit || volume.needsMount }
    package var momentOrGroup: String { moment.isEmpty ? group : moment }
  }

  package var destination: BackupDestination
  /// The credentials given to nodes. They open the repository of volume backups, but not that of the cluster's state.
  package var access: BackupAccess
  package var cluster: ClusterID
  /// See `BackupSnapshot.generation`.
  package var generation = ""
  package var items: [Item] = []
  /// Whether the backup also reads files that look unchanged, to upload data that is missing from a damaged repository.
  package var rereadsAll = false

  package init(destination: BackupDestination, access: BackupAccess, cluster: ClusterID) {
    self.destination = destination
    self.access = access
    self.cluster = cluster
  }

  package var id: String { destination.id.rawValue }
}
