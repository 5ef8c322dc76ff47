import ClusterModel

/// The running tasks that write to data which their service no longer uses, because the service is being deleted, or
/// its mounts or constraints have changed.
///
/// Another service's task must wait for these tasks to stop before it mounts that data, so that the data never has two
/// writers. The typical case is a renamed service whose tasks under the old name are still running.
struct DepartingWriters {
  private struct Write {
    let task: ClusterTask
    let volume: VolumeID?
    /// The host path on the task's node.
    let path: String?
  }

  private var writes: [Write] = []

  init(_ tasks: some Sequence<ClusterTask>, nodes: NodeDirectory, service: (ServiceID) -> ClusterService?) {
    for task in tasks where task.isPlaced && !task.status.state.isTerminal && !task.spec.container.mounts.isEmpty {
      var template = service(task.serviceID).flatMap { $0.deleting ? nil : $0.spec.task }
      // Skip one-off commands: they may deliberately mount data that the service's spec does not list.
      if task.isOneOff, template != nil { continue }
      // Include a global service's task if the new constraints exclude its node, even though that task keeps running
      // until the rollout ends.
      if task.slot == 0, let placement = template?.placement, placement != task.spec.placement,
        task.nodeID.flatMap({ nodes[$0] }).map(PlacementRules(placement).match) == false
      {
        template = nil
      }
      let wanted = template?.container.mounts ?? []
      writes += Self.writes(of: task) { mount in
        !wanted.contains { $0.kind == mount.kind && $0.source == mount.source && !$0.readOnly }
      }
    }
  }

  /// - Parameter task: a task whose node and bindings are set.
  /// - Returns: the writer which the task has to wait for, with a message that names it.
  func obstacle(to task: ClusterTask) -> (writer: ClusterTask, message: String)? {
    if writes.isEmpty { return nil }
    for own in Self.writes(of: task, where: { _ in true }) {
      let other = writes.first { other in
        guard other.task.serviceID != task.serviceID else { return false }
        if own.volume != nil, own.volume == other.volume { return true }
        guard other.task.nodeID == task.nodeID, let path = own.path else { return false }
        return other.path?.overlaps(path: path) == true
      }
      guard let other else { continue }
      let name = task.volumes.first { $0.volumeID == own.volume }.map { "volume \($0.name)" } ?? own.path ?? ""
      return (other.task, "\(other.task.displayName) still writes to \(name)")
    }
    return nil
  }

  private static func writes(of task: ClusterTask, where isIncluded: (Mount) -> Bool) -> [Write] {
    task.spec.container.mounts.filter { !$0.readOnly && isIncluded($0) }.compactMap { mount in
      if let path = mount.dataPath { return Write(task: task, volume: nil, path: path) }
      guard let binding = task.volumes.first(where: { $0.target == mount.target }) else { return nil }
      return Write(task: task, volume: binding.volumeID, path: binding.options.boundPath)
    }
  }
}
