import ClusterModel

/// A task's use of data that has had a standby. It outlives the plan, so a plan that is gone frees no old writer.
struct LeasedData: Hashable, Sendable, Codable {
  var task: String
  var dataID: String
  /// Of a stack's relative path, which may lie inside a member of a group. Otherwise empty.
  var path: String

  init(_ task: TaskID, _ binding: VolumeBinding) {
    self.task = task.rawValue
    dataID = binding.dataID
    path = binding.createsSubpath ? binding.path : ""
  }
}
