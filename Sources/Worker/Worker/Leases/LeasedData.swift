import ClusterModel

/// Records that a task uses data that has, or once had, a standby. The record outlives the standby plan, so that an old
/// writer cannot start just because its plan is gone.
struct LeasedData: Hashable, Sendable, Codable {
  var task: String
  var dataID: String
  /// The host path, if the data is a stack's relative path; otherwise empty. It is recorded because such a path may lie
  /// inside another path that has a standby.
  var path: String

  init(_ task: TaskID, _ binding: VolumeBinding) {
    self.task = task.rawValue
    dataID = binding.dataID
    path = binding.createsSubpath ? binding.path : ""
  }
}
