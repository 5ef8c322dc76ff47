package import ClusterModel

extension [BackupSnapshot] {
  /// Sets `isSuperseded` on stale snapshots: those that a volume's former node made after the volume failed over.
  /// - Parameter record: looks up a volume. Its record has the time of the latest failover, which may not appear in any
  ///   snapshot yet.
  package func markingSuperseded(record: (VolumeID) -> ClusterVolume?) -> Self {
    // Treat a restored cluster's snapshots separately: later failovers in the original cluster do not make them stale.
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
