package import ClusterModel

extension [BackupSnapshot] {
  /// Marks the snapshots that were made of a volume's data after other data had taken its place.
  /// - Parameter record: finds a volume. Its epoch may have no snapshot yet.
  package func markingSuperseded(record: (VolumeID) -> ClusterVolume?) -> Self {
    // A restored cluster does not know the later epochs of the original.
    let key = { (snapshot: BackupSnapshot) in "\(snapshot.volumeID ?? "") \(snapshot.generation)" }
    let starts = Dictionary(grouping: self, by: key).mapValues { Set($0.compactMap(\.epochStart)) }
    return map { snapshot in
      guard let id = snapshot.volumeID else { return snapshot }
      let stored = record(id)
      if snapshot.epochStart == nil, snapshot.node == stored?.nodeID { return snapshot }
      let known = starts[key(snapshot), default: []].union([stored?.epochStart].compactMap(\.self))
      var marked = snapshot
      marked.isSuperseded = known.contains { snapshot.epochStart ?? .epoch < $0 && $0 < snapshot.time }
      return marked
    }
  }
}
