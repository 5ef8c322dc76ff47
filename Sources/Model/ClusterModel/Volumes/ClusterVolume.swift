/// The record of data that outlives containers: a volume, or a path on a node. A volume is a directory on one node,
/// unless its options name something to mount. See docs/design/data.md.
package struct ClusterVolume: Hashable, Sendable, Identifiable {
  /// The slot that an anonymous volume was made for.
  package struct Owner: Hashable, Sendable {
    package var serviceID: ServiceID
    package var serviceName: String
    package var slot: Int
    package var target: String
    /// The slot has run with another volume at this path since, on another node.
    package var isSuperseded = false
    /// A user asked for a fresh one, so it is not mounted again.
    package var isRenewed = false

    package init(serviceID: ServiceID, serviceName: String, slot: Int, target: String) {
      (self.serviceID, self.serviceName, self.slot, self.target) = (serviceID, serviceName, slot, target)
    }

    package var isCurrent: Bool { !isSuperseded && !isRenewed }
  }

  /// A lock: no task that uses the volume is placed while its data is copied.
  package struct Transfer: Hashable, Sendable {
    /// For people: `moved to n2`.
    package var action: String
    /// The directory that is being written.
    package var dataID: String
    /// Of the leader that copies. The next leader removes the lock.
    package var term: UInt64

    package init(action: String, dataID: String, term: UInt64) {
      (self.action, self.dataID, self.term) = (action, dataID, term)
    }
  }

  /// A service that mounts it, or did so last. It is named, not identified, so that the entry outlives the service.
  package struct User: Hashable, Sendable {
    package var service: String
    /// Empty for none.
    package var stack: String
    /// 0 for every slot.
    package var slot: Int

    package init(service: String, stack: String, slot: Int = 0) {
      self.service = service
      self.stack = stack
      self.slot = slot
    }
  }

  /// The relative path of a Compose file that it stands for.
  package struct Origin: Hashable, Sendable {
    package var project: String
    /// `./data` or `../media`. Empty if 0.2.0 deployed it, which did not record that.
    package var path: String

    package init(project: String, path: String) {
      self.project = project
      self.path = path
    }
  }

  /// Marks the data that a failover left on the former node. It has the writes that were lost.
  package struct Superseded: Hashable, Sendable {
    /// The name of the volume whose data it was.
    package var volume: String
    package var at: Timestamp
    /// The time of the copy that replaced it.
    package var dataTime: Timestamp

    package init(volume: String, at: Timestamp, dataTime: Timestamp) {
      self.volume = volume
      self.at = at
      self.dataTime = dataTime
    }
  }

  /// Why no task may mount it. Unlike a `Transfer`, it outlasts a change of leader.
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
  /// Unique without regard to case. That of an absolute path is the path, which is unique on its node.
  package var name: String
  package var labels: [String: String] = [:]
  package var driver: String
  package var options = VolumeOptions()
  /// Nil until its first use, and for a network volume.
  package var nodeID: NodeID?
  /// Names its directory on that node. Each copy gets a new one, so changing this and `nodeID` switches to the copy.
  package var dataID: String
  /// The directory has been made. From then on a node that lacks it does not make an empty one.
  package var hasData = false
  package var owner: Owner?
  package var transfer: Transfer?
  package var hold: Hold?
  /// Grows whenever a task is placed with it, which makes a concurrent move or deletion start over.
  package var bindings: UInt64 = 0
  /// Oldest first.
  package var lastUsers: [User] = []
  /// When a task was last placed with it.
  package var usedAt: Timestamp?
  /// The user's own directory or file on that node, which Warren never deletes. Empty for a volume.
  package var path = ""
  package var origin: Origin?
  /// Set for the volume itself. It overrides `inheritedBackup`.
  package var backup: BackupPolicy?
  /// From the service that last wrote to it, so that it holds while a stack is down.
  package var inheritedBackup: BackupPolicy?
  package var standby: StandbyPolicy?
  /// What its services last declared. When that changes, it replaces `standby`.
  package var declaredStandby: StandbyPolicy?
  package var superseded: Superseded?
  /// When its data last left a node that was out of reach. That node may have gone on making backups.
  package var epochStart: Timestamp?
  /// What becomes of it once no task uses it; nil keeps it.
  package var disposal: Disposal?
  package var unknown = UnknownFields()

  package init(id: Identifier<ClusterVolume>, name: String, driver: String = "local") {
    (self.id, self.name, self.driver, dataID) = (id, name, driver, id.rawValue)
  }
}

package typealias VolumeID = Identifier<ClusterVolume>
