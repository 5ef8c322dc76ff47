package import ClusterModel
import ClusterStore
import Orchestration

extension MountResolver {
  /// Refuses a newly added device if the node with the service's data lacks it. The change would stop the running task,
  /// and the replacement could never start. Both updates and rollbacks use this check.
  package func requireDevices(of service: ClusterService, addedSince old: ClusterService) throws(WarrenError) {
    let task = service.spec.task
    let before = old.spec.task.container
    let required = before.devices.filter { !before.isOptional(device: $0) }
    var added = task.container
    added.devices.removeAll(where: required.contains)
    if added.devices.isEmpty || service.spec.mode.replicas == 0 { return }
    var isAnyEquipped = false
    var refusal: WarrenError?
    for mounted in data(of: service) where mounted.isCertain && (mounted.isWritten || !mounted.record.isPath) {
      // Skip data on a node that the constraints exclude; `DataPlan` handles that case.
      guard let node = mounted.record.nodeID.flatMap(view.node), task.placement.allows(node.id, node) else { continue }
      guard let device = node.missingDevice(of: added) else {
        isAnyEquipped = true
        continue
      }
      let move =
        mounted.record.isPath
        ? "copy the files to a node that has it, and constrain the service to that node"
        : "allow the service on a node that has it, and run: warren volume move \(mounted.record.name) --to NODE"
      refusal = WarrenError(
        .failedPrecondition,
        "service \(service.spec.name) was not changed; the data at \(mounted.target) is on node \(node.id), "
          + "which has no device \(device); add the device there, or \(move)")
    }
    // A global service skips the nodes that lack its device.
    if let refusal, service.spec.mode != .global || !isAnyEquipped { throw refusal }
  }
}
