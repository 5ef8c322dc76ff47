package import ClusterModel
import ClusterStore

extension MountResolver {
  /// Refuses a new device that is missing where the service's data is, since the update would stop the running task and
  /// its replacement could only wait.
  package func requireDevices(of service: ClusterService, addedSince old: ClusterService) throws(WarrenError) {
    let added = service.spec.task.container.devices.filter { !old.spec.task.container.devices.contains($0) }
    guard !added.isEmpty, case .replicated = service.spec.mode else { return }
    for record in data(of: service).filter({ $0.isWritten && $0.isCertain }).map(\.record) {
      guard let node = record.nodeID.flatMap(view.node), let device = node.missingDevice(among: added) else { continue }
      throw WarrenError(
        .failedPrecondition,
        "service \(service.spec.name) was not changed; its data is on node \(node.id), which has no device \(device); "
          + "add the device there, or first move the data to a node that has it with 'warren volume move'")
    }
  }
}
