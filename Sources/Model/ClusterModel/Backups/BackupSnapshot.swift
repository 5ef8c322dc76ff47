/// One snapshot in a repository: of a volume, of an image, or of the cluster's state.
package struct BackupSnapshot: Hashable, Sendable, Identifiable {
  package enum Kind: String, Sendable {
    case copy, live, dump, state, image
  }

  /// The id that restic gave the snapshot.
  package var id = ""
  /// The point in time that the snapshot captures, by the clock of the node that had the data.
  package var time: Timestamp
  /// The volume's `backupName`, the image's reference, or `cluster` for a snapshot of the cluster's state.
  package var name: String
  /// The name of the snapshot's only top-level entry, which is a directory or a file.
  package var top = ""
  package var kind: Kind
  package var cluster: ClusterID
  /// Distinguishes a restored cluster from the original, which has the same cluster id and may still be running.
  package var generation = ""
  /// The fields that are needed to recreate the volume: id, name, node, path, origin, owner, labels and users.
  package var volume: ClusterVolume?
  package var stack = ""
  /// An id that groups the snapshots of several volumes taken at the same point in time.
  package var moment = ""
  /// The number of snapshots in the group that `moment` identifies.
  package var members = 1
  /// Whether the snapshot contains nothing but directories.
  package var isEmpty = false
  /// The disk space that the files occupied, which is less than their size if they are sparse. Nil in snapshots made
  /// before Warren 0.5.0.
  package var allocatedBytes: Int64?
  /// Whether some files could not be read during the backup.
  package var isIncomplete = false
  /// Whether restic derived this snapshot from another, as `restic repair` does when it cuts lost data out of files.
  package var isRewritten = false
  /// When a repair last failed to recover this snapshot's lost data. Nil unless the snapshot is marked as damaged.
  package var markedDamagedAt: Timestamp?
  /// When the volume had last been taken over from an unreachable node, as of this backup. Zero if that had never
  /// happened. Nil if Warren 0.3.0 made the snapshot.
  package var epochStart: Timestamp?
  /// Whether this is a snapshot of stale data: the volume had already been taken over by another node when its old node
  /// made the backup. Set by `markingSuperseded`.
  package var isSuperseded = false
  /// The short ids of the image snapshots that belong to this snapshot. Set only for snapshots of the cluster's state.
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
  /// The volume's name, made unique in the cluster: an absolute path is written as `NODE:PATH`.
  package var backupName: String { name == path ? "\(nodeID?.rawValue ?? ""):\(path)" : name }
}

extension [BackupSnapshot] {
  /// If `snapshot` is empty, returns the time of the volume's last non-empty snapshot before it. Returns nil if
  /// `snapshot` has data, or if no earlier snapshot had any.
  package func lastData(before snapshot: BackupSnapshot) -> Timestamp? {
    guard snapshot.isEmpty else { return nil }
    let earlier = filter { !$0.isEmpty && $0.time < snapshot.time && $0.cluster == snapshot.cluster }
    return earlier.filter { $0.volumeID == snapshot.volumeID || $0.name == snapshot.name }.map(\.time).max()
  }
}
