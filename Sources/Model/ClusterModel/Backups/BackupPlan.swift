/// All that one node needs to make its backups to one destination, also with no manager in reach.
package struct BackupPlan: Hashable, Sendable, Identifiable {
  package struct Item: Hashable, Sendable {
    package var volume: ClusterVolume
    package var policy: BackupPolicy
    package var stack = ""
    /// The service in which the command runs; empty for any that writes to the volume.
    package var service = ""
    /// Items with the same group are copied at one moment.
    package var group = ""

    package init(_ volume: ClusterVolume, policy: BackupPolicy) {
      self.volume = volume
      self.policy = policy
    }
  }

  package var destination: BackupDestination
  /// With the nodes' password.
  package var access: BackupAccess
  package var cluster: ClusterID
  /// See `BackupSnapshot.generation`.
  package var generation = ""
  package var items: [Item] = []
  /// No file is taken for unchanged, so that all data which the repository has lost is saved again.
  package var rereadsAll = false

  package init(destination: BackupDestination, access: BackupAccess, cluster: ClusterID) {
    self.destination = destination
    self.access = access
    self.cluster = cluster
  }

  package var id: String { destination.id.rawValue }
}
