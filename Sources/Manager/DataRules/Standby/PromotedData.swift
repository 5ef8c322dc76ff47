package import ClusterModel

/// A directory that has become, or is to become, the data of a volume or of a relative path.
package struct PromotedData {
  /// The record that names the old data.
  package let old: ClusterVolume
  let node: NodeID
  package let dataID: String
  /// Whether the path was a single file, which is now stored inside the directory.
  package let isFile: Bool

  package init(old: ClusterVolume, node: NodeID, dataID: String, isFile: Bool) {
    self.old = old
    self.node = node
    self.dataID = dataID
    self.isFile = isFile
  }

  init(_ old: ClusterVolume, at location: DataLocation, of replica: Replica?) {
    let isFile = replica?.fileDataIDs.contains(old.dataID) == true
    self.init(old: old, node: location.node, dataID: location.dataID, isFile: isFile)
  }

  /// The record, changed to name the new data.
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
  /// The value of `RelativePaths.promotedLabel` on the volume that has taken the place of this path.
  var nodeAndPath: String { "\(nodeID ?? ""):\(path)" }

  func hasReplaced(_ record: ClusterVolume) -> Bool {
    guard record.isPath, let former = labels[RelativePaths.promotedLabel] else { return false }
    return "\(record.nodeAndPath)/".hasPrefix("\(former)/")
  }

  /// Like `copyLocation`, for a directory that is made from the standby. If the operation is abandoned, the directory
  /// goes to the trash, because the primary may have been lost.
  package func standbyLocation(on node: NodeID, now: Timestamp) -> DataLocation? {
    guard var location = copyLocation(on: node) else { return nil }
    location.trashed = VolumeCopy(PromotedData(self, at: location, of: nil).record, deletedAt: now)
    return location
  }
}
