/// The cluster's own record: one object in each store, created by `warren cluster init`.
///
/// This target, `ClusterModel`, holds the values that managers, workers and clients share. It has no I/O and no
/// dependencies, and its rules take the time as an argument.
///
/// * The user declares a `ClusterService`. Each version of its `TaskSpec` (the template) is a revision, and a `Rollout`
///   moves the service from one revision to another.
/// * The leader creates a `ClusterTask` for each slot of a service, and places it on a `ClusterNode`. A worker gets its
///   tasks in an `Assignment`, and reports a `TaskStatus` for each.
/// * A `ClusterVolume` records where data is. A `ClusterOperation` is stored work of several steps.
/// * Every stored object has a `Meta`, whose version detects conflicting writes. `UnknownFields` and `FeatureLevel`
///   keep a cluster of mixed versions safe.
/// * The `validate` methods check user input, and throw `WarrenError`.
package struct Cluster: Hashable, Sendable, Identifiable {
  package var id: ClusterID
  package var meta = Meta()
  /// The certificate authority. Nil in a store written by a version that had none, until a newer manager creates it.
  package var authority: AuthorityRecord?
  package var revoked: [RevokedCertificate] = []
  /// The highest Raft member id ever assigned. 0 in a store written by a version that supported only one manager.
  package var lastMemberID: UInt64 = 0
  /// The key fingerprints of recently removed nodes, newest last. A node that was offline during its removal is
  /// recognised by its key when it reconnects, and is told that it was removed.
  package var removedKeys: [String] = []
  /// The id of the Raft member that started a new Raft group at the last recovery or restore. Members with lower ids no
  /// longer belong to the cluster. 0 if the cluster still has its original Raft group.
  package var founder: UInt64 = 0
  package var formerManagers: [FormerManager] = []
  /// Nil if the cluster has never been restored from a backup.
  package var restoration: Restoration?
  /// The level that a release needs to open this store. Every manager has at least this level.
  package var featureLevel = FeatureLevel.previous
  /// The number of the last migration that this store has been through; 0 in a store from before 0.9.0.
  package var lastMigration = Cluster.latestMigration
  /// The address range of the cluster network. Nil until that network is enabled.
  package var range: ClusterRange?
  /// The value of `--cluster-range`: the range to use when the cluster network is turned on.
  package var requestedRange: ClusterRange?
  /// Whether the volume records have yet to be compared with the nodes' disks after a restore or a recovery.
  package var verifiesData = false
  /// The state of locating volume data after a restore or recovery. Nil if there was none, or an older version ran it.
  package var dataRecovery: DataRecovery?
  /// The time at which each recently deleted or released volume was removed, keyed by lower-case name. If a node still
  /// has such a volume's directory and has not used it since that time, Warren does not adopt the directory.
  package var discardedVolumes: [String: Timestamp] = [:]
  package var silences: [AlertSilence] = []
  /// The long-lived client certificates whose expiry is monitored: the latest certificate for each context name.
  package var contexts: [ContextRecord] = []
  /// Nil while the ingress is off.
  package var ingress: IngressSettings?
  /// Incremented when a service claims a host name, so that concurrent claims conflict in the store and one is retried.
  package var hostClaims: UInt64 = 0
  /// Nil until a service publishes a private host name.
  package var privateAuthority: PrivateAuthority?
  /// Nil while the managers serve no dashboard.
  package var dashboard: DashboardSettings?
  /// The dashboard's last settings before it was disabled. Re-enabling starts from them, so that a dashboard that was
  /// restricted to one address does not start listening on all addresses.
  package var disabledDashboard: DashboardSettings?
  /// Whether replicas that share a node spread again after another node has returned.
  package var rebalancesAutomatically = true
  package var unknown = UnknownFields()

  package init(id: ClusterID) { self.id = id }

  /// The number of the last entry in the list of `Migrations`.
  package static let latestMigration: UInt32 = 9

  /// The maximum length of `removedKeys`. Each node has up to two keys.
  private static let mostRemovedKeys = 512

  package mutating func remember(removed keys: [String]) {
    removedKeys.removeAll { keys.contains($0) }
    removedKeys = (removedKeys + keys).suffix(Self.mostRemovedKeys)
  }

  /// A manager that belonged to the Raft group before a recovery or restore. If the manager reconnects, it is told that
  /// its Raft group has been replaced.
  package struct FormerManager: Hashable, Sendable {
    package var node: NodeID
    package var memberID: UInt64
    package var raftAddress: String

    package init(node: NodeID, memberID: UInt64, raftAddress: String) {
      self.node = node
      self.memberID = memberID
      self.raftAddress = raftAddress
    }
  }

  /// Records a restore from a backup. The store knows nothing of what happened between `from` and `at`.
  package struct Restoration: Hashable, Sendable {
    /// When the backup was made.
    package var from: Timestamp
    /// When the cluster was restored.
    package var at: Timestamp

    package init(from: Timestamp, at: Timestamp) {
      self.from = from
      self.at = at
    }
  }
}
