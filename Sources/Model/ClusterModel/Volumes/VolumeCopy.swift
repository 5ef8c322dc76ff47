/// A node's description of data on its disk: a volume's directory, or a host path that the node has mounted.
package struct VolumeCopy: Hashable, Sendable {
  package var dataID: String
  package var name: String
  package var sizeBytes: Int64?
  /// Whether the directory has no entries.
  package var isEmpty = false
  /// The host path. Empty for a volume.
  package var path = ""
  package var labels: [String: String] = [:]
  package var owner: ClusterVolume.Owner?
  package var origin: ClusterVolume.Origin?
  /// When the last task to mount the data was scheduled (`VolumeBinding.boundAt`). Nil if only Warren 0.2.0 mounted it.
  package var usedAt: Timestamp?
  /// The keys under which tasks have mounted the data. Empty if only Warren 0.4.0 or earlier has mounted it.
  package var notes: [KeyNote] = []
  /// When the directory went to the trash, by the leader's clock.
  package var deletedAt: Timestamp?
  /// Whether the data in the trash is a cache, or exists elsewhere.
  package var isExpendable = false

  /// The `Origin.project` in the names of the copies that updates make for a rollback.
  package static let updateProject = "before-update"
  package var isCopyOfUpdate: Bool { name.hasPrefix("\(Self.updateProject)_") }

  /// How long the trash keeps a directory that does not give way.
  package static let trashPeriod = Duration.seconds(7 * 24 * 3600)

  /// Whether this entry of a node's trash may be deleted early, to make room. Anything else may be an only copy.
  package func givesWay(among trash: [VolumeCopy]) -> Bool {
    guard isCopyOfUpdate else { return isExpendable }
    // The parts of an update's copy have the same time. A rollback needs all of them, so they stay or go together.
    return trash.filter { $0.isCopyOfUpdate && $0.deletedAt == deletedAt }.allSatisfy { part in
      trash.contains { $0.name == part.name && $0.deletedAt ?? .epoch > deletedAt ?? .epoch }
    }
  }

  /// A suffix that marks an id as a directory id and not a volume id. A volume's first directory has the same id as the
  /// volume, so the bare id is ambiguous once the volume has moved to another directory.
  package static let idSuffix = ".data"

  package init(dataID: String, name: String, sizeBytes: Int64? = nil) {
    self.dataID = dataID
    self.name = name
    self.sizeBytes = sizeBytes
  }

  package init(_ volume: ClusterVolume, deletedAt: Timestamp? = nil) {
    self.init(dataID: volume.dataID, name: volume.name)
    path = volume.path
    labels = volume.labels
    owner = volume.owner
    origin = volume.origin
    usedAt = volume.usedAt
    self.deletedAt = deletedAt
  }
}

/// A node's inventory of the data on its disks.
package struct NodeData: Hashable, Sendable {
  package enum PathState: UInt8, Sendable {
    /// The path does not exist, or it is an empty directory on which a file system used to be mounted.
    case missing = 1
    case empty
    /// A file, or a directory with entries.
    case hasContent
  }

  /// A summary of a path's contents. An operator uses it to choose among directories on several nodes. The leader uses
  /// it to check whether a copy still matches its original.
  package struct PathUsage: Hashable, Sendable {
    package var bytes: Int64 = 0
    package var modifiedAt = Timestamp.epoch
    /// Whether the tree was too large to be read completely.
    package var isPartial = false
    /// The number of regular files.
    package var files = 0
    /// The `stableHash` of the contents, if the path is a file small enough for a config. Nil from nodes before 0.6.0.
    package var contentHash: UInt32?

    package init() {}
  }

  /// Docker's objects on the node's machine.
  package struct Docker: Hashable, Sendable {
    package struct Volume: Hashable, Sendable {
      package var path: String
      /// Nil if the directory could not be measured in time.
      package var usage: PathUsage?

      package init(path: String, usage: PathUsage?) {
        self.path = path
        self.usage = usage
      }
    }

    /// The volumes that the node was asked about and that have data, by name.
    package var volumes: [String: Volume] = [:]
    package var isInSwarm = false
    /// The stacks of which Swarm runs a task on the machine.
    package var swarmStacks: Set<String> = []
    /// The stacks whose finished takeover the machine has recorded.
    package var takenStacks: Set<String> = []

    package init() {}
  }

  /// The node's volume directories, including those in the trash, and the paths that it has mounted.
  package var copies: [VolumeCopy] = []
  /// The state of each path that the node was asked about. A path whose file system does not respond has no entry.
  package var paths: [String: PathState] = [:]
  /// The usage of each path that has content.
  package var usage: [String: PathUsage] = [:]
  /// The tasks that the node has. Nil for a node of 0.4.0 or earlier.
  package var tasks: Set<TaskID>?
  /// Nil unless the node was asked about Docker, and has it.
  package var docker: Docker?

  package init() {}
}
