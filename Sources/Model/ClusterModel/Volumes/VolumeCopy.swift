/// A volume's directory on a node, or a path that the node has mounted, with what the node keeps of its record.
package struct VolumeCopy: Hashable, Sendable {
  package var dataID: String
  package var name: String
  package var sizeBytes: Int64?
  /// The directory has no entries.
  package var isEmpty = false
  /// Empty for a volume.
  package var path = ""
  package var labels: [String: String] = [:]
  package var owner: ClusterVolume.Owner?
  package var origin: ClusterVolume.Origin?
  /// The latest `VolumeBinding.boundAt` that it was mounted with. Nil if only 0.2.0 has mounted it.
  package var usedAt: Timestamp?
  /// When it went to the trash, by the leader's clock.
  package var deletedAt: Timestamp?

  /// How long the trash keeps a directory, unless the disk runs short.
  package static let trashPeriod = Duration.seconds(7 * 24 * 3600)

  /// A volume's first directory has the volume's id. With this suffix an id names the directory, and never the volume,
  /// which may have other data by now.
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

/// What a node has on its disks.
package struct NodeData: Hashable, Sendable {
  package enum PathState: UInt8, Sendable {
    /// Also an empty directory on which a file system was mounted when it was last used.
    case missing = 1
    case empty
    /// A file, or a directory with entries.
    case hasContent
  }

  /// Helps an operator to tell the directories of several nodes apart.
  package struct PathUsage: Hashable, Sendable {
    package var bytes: Int64 = 0
    package var modifiedAt = Timestamp.epoch
    /// The tree was too large to read whole.
    package var isPartial = false

    package init() {}
  }

  /// Its volumes' directories, those in the trash, and the paths that it has mounted.
  package var copies: [VolumeCopy] = []
  /// Of the paths that it was asked about. One whose file system does not answer is absent.
  package var paths: [String: PathState] = [:]
  /// Of the paths that have content.
  package var usage: [String: PathUsage] = [:]

  package init() {}
}
