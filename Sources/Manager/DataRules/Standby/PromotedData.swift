package import ClusterModel

/// A directory, such as a standby copy, that replaces the data of a volume or of a relative path.
package struct PromotedData {
  /// The record as it was before the promotion.
  package let old: ClusterVolume
  let node: NodeID
  package let dataID: String
  /// Whether the path was a single file, which is now stored inside the directory.
  package let isFile: Bool
  /// The time of the sound copy that the promotion has moved to the trash, if any.
  package private(set) var soundAt: Timestamp?

  package init(old: ClusterVolume, node: NodeID, dataID: String, isFile: Bool) {
    self.old = old
    self.node = node
    self.dataID = dataID
    self.isFile = isFile
  }

  init(_ old: ClusterVolume, at location: DataLocation, of replica: Replica?) {
    let isFile = replica?.fileDataIDs.contains(old.dataID) == true
    self.init(old: old, node: location.node, dataID: location.dataID, isFile: isFile)
    soundAt = replica?.soundAt
  }

  /// The record, updated to point to the new directory.
  package var record: ClusterVolume {
    var record = old
    record.nodeID = node
    record.dataID = dataID
    record.hasData = true
    record.transfer = nil
    record.hold = nil
    guard old.isPath else { return record }
    record.path = ""
    record.keys = nil
    record.labels[RelativePaths.promotedLabel] = old.nodeAndPath
    record.labels[RelativePaths.fileLabel] = isFile ? "true" : nil
    record.labels[ServiceSpec.stackLabel] = old.lastUsers.map(\.stack).first { $0 == old.origin?.project && $0 != "" }
    return record
  }

  var copy: VolumeCopy { VolumeCopy(record) }
}

extension ClusterVolume {
  /// The path as `NODE:PATH`. A volume that replaces the path stores this in `RelativePaths.promotedLabel`.
  var nodeAndPath: String { "\(nodeID ?? ""):\(path)" }

  func hasReplaced(_ record: ClusterVolume) -> Bool {
    guard record.isPath, let former = labels[RelativePaths.promotedLabel] else { return false }
    return "\(record.nodeAndPath)/".hasPrefix("\(former)/")
  }

  /// Like `copyLocation`, for a directory made from the standby copy. If the operation is abandoned, the directory is
  /// moved to the trash instead of being deleted, because the original may have been lost.
  package func standbyLocation(on node: NodeID, now: Timestamp) -> DataLocation? {
    guard var location = copyLocation(on: node) else { return nil }
    location.trashed = VolumeCopy(PromotedData(self, at: location, of: nil).record, deletedAt: now)
    return location
  }
}
