/// One snapshot in a repository: of a volume, of an image, or of the cluster's state.
package struct BackupSnapshot: Hashable, Sendable, Identifiable {
  package enum Kind: String, Sendable {
    case copy, live, dump, state, image
  }

  /// restic's.
  package var id = ""
  /// The moment that the data is of, by its node's clock.
  package var time: Timestamp
  /// `ClusterVolume.backupName`, or `cluster`.
  package var name: String
  /// The name of its only top-level entry: a directory or a file.
  package var top = ""
  package var kind: Kind
  package var cluster: ClusterID
  /// Tells a restored cluster from the original, which has the same id and may still run.
  package var generation = ""
  /// Enough of the volume's record to create it again: id, name, node, path, origin, owner, labels and users.
  package var volume: ClusterVolume?
  package var stack = ""
  /// The same for the volumes that were copied together.
  package var moment = ""
  /// How many those were.
  package var members = 1
  /// It has at most directories.
  package var isEmpty = false
  /// The room that its files took on their disk, which is less than their size if they are sparse. Nil before 0.5.0.
  package var allocatedBytes: Int64?
  /// Some files could not be read.
  package var isIncomplete = false
  /// restic has made it from another snapshot. Its repair does so to cut lost data out of files.
  package var isRewritten = false
  /// When a repair last failed to heal it. Nil unless it is marked as damaged.
  package var markedDamagedAt: Timestamp?
  /// The volume's `epochStart`, or zero. Nil if Warren 0.3.0 made it.
  package var epochStart: Timestamp?
  /// Its node made it after another had taken over the volume. See `[BackupSnapshot].markingSuperseded`.
  package var isSuperseded = false
  /// Of the state: the short ids of the snapshots of the images that it needs.
  package var images: [String] = []

  package init(name: String, kind: Kind, cluster: ClusterID, time: Timestamp) {
    self.name = name
    self.kind = kind
    self.cluster = cluster
    self.time = time
  }

  package var volumeID: VolumeID? { volume?.id }
  package var node: NodeID? { volume?.nodeID }
  package var shortID: String { String(id.prefix(8)) }
  package var isDamaged: Bool { markedDamagedAt != nil }
}

extension ClusterVolume {
  /// Its name, made unique in the cluster: an absolute path is written `NODE:PATH`.
  package var backupName: String { name == path ? "\(nodeID?.rawValue ?? ""):\(path)" : name }
}

extension [BackupSnapshot] {
  /// Nil unless the snapshot is empty. Then it is the time of the last one of the same data that was not, if any.
  package func lastData(before snapshot: BackupSnapshot) -> Timestamp? {
    guard snapshot.isEmpty else { return nil }
    let earlier = filter { !$0.isEmpty && $0.time < snapshot.time && $0.cluster == snapshot.cluster }
    return earlier.filter { $0.volumeID == snapshot.volumeID || $0.name == snapshot.name }.map(\.time).max()
  }
}
