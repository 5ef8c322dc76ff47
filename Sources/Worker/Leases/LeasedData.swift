import ClusterModel

/// A task's use of data that has had a standby. It outlives the plan, so a plan that is gone frees no old writer.
struct LeasedData: Hashable, Sendable, Codable {
  var task: String
  var dataID: String

  init(_ task: TaskID, dataID: String) {
    self.task = task.rawValue
    self.dataID = dataID
  }
}
