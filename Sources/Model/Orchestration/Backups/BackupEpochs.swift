package import ClusterModel

extension [BackupSnapshot] {
  /// Sets `isSuperseded` on each snapshot that a volume's former node made after another node had taken the volume
  /// over.
  /// - Parameter record: looks up a volume's record, whose current epoch may have no snapshot yet.
  package func markingSuperseded(record: (VolumeID) -> ClusterVolume?) -> Self {
    // Compare epochs only within one generation: a restored cluster does not know the original cluster's later epochs.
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
