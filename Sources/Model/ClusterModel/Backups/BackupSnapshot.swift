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
  /// An id shared by the snapshots of volumes that were copied at the same moment.
  package var moment = ""
  /// The number of volumes that share `moment`.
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
  /// When a repair last failed to heal the snapshot. Nil unless the snapshot is marked as damaged.
  package var markedDamagedAt: Timestamp?
  /// The volume's `epochStart` at the time of the backup, or zero if it had none. Nil if Warren 0.3.0 made the
  /// snapshot.
  package var epochStart: Timestamp?
  /// Whether the volume's former node made this snapshot after another node had taken the volume over. See
  /// `[BackupSnapshot].markingSuperseded`.
  package var isSuperseded = false
  /// For a snapshot of the cluster's state: the short ids of the image snapshots that it needs.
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
  /// For an empty snapshot, the time of the last earlier snapshot of the same volume that had data. Nil if there is
  /// none, or if `snapshot` is not empty.
  package func lastData(before snapshot: BackupSnapshot) -> Timestamp? {
    guard snapshot.isEmpty else { return nil }
    let earlier = filter { !$0.isEmpty && $0.time < snapshot.time && $0.cluster == snapshot.cluster }
    return earlier.filter { $0.volumeID == snapshot.volumeID || $0.name == snapshot.name }.map(\.time).max()
  }
}
