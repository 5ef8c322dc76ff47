import ClusterModel
import ClusterStore
import ManagerCore

extension WorkerSession {
  /// Returns the tasks in a form that this node's worker understands. A 0.2.0 worker expects a volume's credentials in
  /// clear text in the binding, not as a secret. A worker before 0.6.0 would try to pull a loaded image from the
  /// registry if the image is pinned to a digest.
  func readable(_ tasks: [ClusterTask], by node: NodeID, in view: StoreView) -> [ClusterTask] {
    let level = view.node(node)?.description.featureLevel ?? .base
    guard level < .operability else { return tasks }
    return tasks.map { task in
      var task = task
      let record = view.imageRecord(of: task.spec.container.image, pinnedTo: task.imageDigest)
      if record?.digests.contains(task.imageDigest) == true { task.imageDigest = "" }
      guard level < .dataRecords else { return task }
      for (index, binding) in task.volumes.enumerated() where binding.isSealed && !task.status.state.isTerminal {
        guard let data = openSecret(binding.credentialsID, view)?.data else { continue }
        task.volumes[index].options = VolumeOptions(encoded: data)
        task.volumes[index].isSealed = false
      }
      return task
    }
  }
}

extension StoreChange {
  /// Whether nodes that mount the volume need its credentials again.
  var changesCredentials: Bool {
    guard case .volume(let old, let new?) = self else { return false }
    return !new.options.sealed.isEmpty && old?.options.sealed != new.options.sealed
  }
}
