/// The record of data that outlives containers: a volume, or a path on a node. A volume is a directory on one node,
/// unless its options name a device, share or directory to mount. See docs/design/data.md.
package struct ClusterVolume: Hashable, Sendable, Identifiable {
  /// The slot that an anonymous volume was made for.
  package struct Owner: Hashable, Sendable {
    package var serviceID: ServiceID
    package var serviceName: String
    package var slot: Int
    package var target: String
    /// Whether the slot has since moved to another node, where a new volume replaced this one.
    package var isSuperseded = false
    /// Whether a user has asked for a fresh anonymous volume, so that this volume is not mounted again.
    package var isRenewed = false

    package init(serviceID: ServiceID, serviceName: String, slot: Int, target: String) {
      (self.serviceID, self.serviceName, self.slot, self.target) = (serviceID, serviceName, slot, target)
    }

    package var isCurrent: Bool { !isSuperseded && !isRenewed }
  }

  /// A lock held while the volume's data is being copied. Until its release, no task using the volume is scheduled.
  package struct Transfer: Hashable, Sendable {
    /// The reason for the lock, for display, such as `moved to n2`.
    package var action: String
    /// The directory that is being written.
    package var dataID: String
    /// The Raft term of the leader that is copying the data. A leader of a later term removes the lock.
    package var term: UInt64

    package init(action: String, dataID: String, term: UInt64) {
      (self.action, self.dataID, self.term) = (action, dataID, term)
    }
  }

  /// A service that mounts the data, or was the last to mount it. The entry holds the service's name and not its id, so
  /// that it stays meaningful after the service is deleted.
  package struct User: Hashable, Sendable {
    package var service: String
    /// Empty if the service belongs to no stack.
    package var stack: String
    /// The slot that mounts the data; 0 means all slots.
    package var slot: Int

    package init(service: String, stack: String, slot: Int = 0) {
      self.service = service
      self.stack = stack
      self.slot = slot
    }
  }

  /// The relative path in a Compose file that the record stands for.
  package struct Origin: Hashable, Sendable {
    package var project: String
    /// A path such as `./data` or `../media`. Empty for a deploy made by Warren 0.2.0, which did not record the path.
    package var path: String

    package init(project: String, path: String) {
      self.project = project
      self.path = path
    }
  }

  /// Marks the stale data that a failover left on the former primary, including writes that never reached the standby.
  package struct Superseded: Hashable, Sendable {
    /// The name of the volume that the data belonged to.
    package var volume: String
    package var at: Timestamp
    /// The time of the standby copy that replaced the data.
    package var dataTime: Timestamp
    /// See `FailoverRequest.lastSeenAt`.
    package var lastSeenAt: Timestamp?

    package init(volume: String, at: Timestamp, dataTime: Timestamp) {
      self.volume = volume
      self.at = at
      self.dataTime = dataTime
    }
  }

  /// A reason why no task may mount the data. Unlike a `Transfer`, a hold survives a change of leader.
  package enum Hold: UInt8, Sendable {
    /// The cluster was restored without the machine that had the data.
    case lost = 1
    /// A restore is replacing the files of the path.
    case switching
  }

  package enum Disposal: UInt8, Sendable {
    case trash = 1
    case delete
  }

  package var id: Identifier<ClusterVolume>
  package var meta = Meta()
  /// The name, which is unique in the cluster, ignoring case. The record of an absolute path uses the path as its name,
  /// and that is unique only on its node.
  package var name: String
  package var labels: [String: String] = [:]
  package var driver: String
  package var options = VolumeOptions()
  /// The node that has the data. Nil until the first use, and for a network volume without a standby.
  package var nodeID: NodeID?
  /// The name of the volume's directory on its node. A copy of the data always gets a new directory name, so a move
  /// takes effect by updating `dataID` and `nodeID`.
  package var dataID: String
  /// Whether the directory has been created. Once this is true, a node never recreates a missing directory as empty.
  package var hasData = false
  package var owner: Owner?
  package var transfer: Transfer?
  package var hold: Hold?
  /// Incremented whenever a task using the volume is scheduled. The write makes a concurrent move or deletion conflict.
  package var bindings: UInt64 = 0
  /// The services that mount the data or were the last to mount it, oldest first.
  package var lastUsers: [User] = []
  /// The absolute-path keys that resolve to this directory, each with the time of its binding (`KeyNote.counter`). Only
  /// `DataBindings` changes this field. Nil for a volume, and in a record from before 0.5.0 until it is migrated.
  package var keys: [DataKey: Timestamp]?
  /// When a task that mounts the data was last scheduled, or when the data last moved to another directory. This is
  /// also the time at which the record's `ownKey` was bound to the directory (see `KeyNote.counter`).
  package var usedAt: Timestamp?
  /// The user's own directory or file on the node, which Warren never deletes. Empty for a volume.
  package var path = ""
  package var origin: Origin?
  /// The policy that was set on the volume itself. It overrides `inheritedBackup`.
  package var backup: BackupPolicy?
  /// The backup policy of the service that last wrote to the volume. The volume keeps a copy of the policy, so that
  /// backups continue while the stack is down.
  package var inheritedBackup: BackupPolicy?
  package var standby: StandbyPolicy?
  /// The standby policy that the volume's services last declared. Each new declaration also overwrites `standby`.
  package var declaredStandby: StandbyPolicy?
  package var shared: SharedStorage?
  package var superseded: Superseded?
  /// When the data last moved away from an unreachable node. That node may still be backing up its stale copy, so this
  /// time is used to recognise those backups.
  package var epochStart: Timestamp?
  /// What to do with the volume once no task uses it. Nil keeps the volume.
  package var disposal: Disposal?
  package var unknown = UnknownFields()

  package init(id: Identifier<ClusterVolume>, name: String, driver: String = "local") {
    (self.id, self.name, self.driver, dataID) = (id, name, driver, id.rawValue)
  }
}

package typealias VolumeID = Identifier<ClusterVolume>
