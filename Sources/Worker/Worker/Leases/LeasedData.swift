import ClusterModel

/// Records that a task uses data that has, or once had, a standby. The record remains after the standby plan is
/// removed. Otherwise the removal would let the task start on data that may have failed over.
struct LeasedData: Hashable, Sendable, Codable {
  var task: String
  var dataID: String
  /// The host path, if the data is a relative path of a stack, such as `./data`; otherwise empty. Such a path may lie
  /// inside another path that has a standby, and then needs that path's lease.
  var path: String

  init(_ task: TaskID, _ binding: VolumeBinding) {
    self.task = task.rawValue
    dataID = binding.dataID
    path = binding.createsSubpath ? binding.path : ""
  }
}

extension StandbyPlan {
  func covers(_ use: LeasedData) -> Bool {
    group.members.values.contains(use.dataID)
      || volumes.contains { !$0.path.isEmpty && use.path.hasPrefix($0.path + "/") }
  }
}
