package import ClusterModel
package import ClusterStore
import ManagerCore

/// A one-off command may borrow the published ports of a service that does not run, as certbot does with port 80. The
/// service cannot start until that command has ended.
package enum PortLoans {
  /// Rejects a run's ports if they clash with its running service's own ports, or with any running service's mesh port.
  /// The scheduler checks neither.
  static func requireAvailable(_ ports: [PublishedPort], toRunOf own: ClusterService, in view: StoreView) throws {
    if ports.isEmpty { return }
    let wanted = PortIndex(ports)
    for service in view.services {
      let held = service.spec.task.ports.filter { $0.isMesh || service.id == own.id }
      guard let port = held.first(where: { wanted.conflict(with: $0) != nil }), !isIdle(service, in: view) else {
        continue
      }
      throw WarrenError(
        .alreadyExists,
        "nothing was run; port \(port.displayText) is taken by service \(service.spec.name); "
          + "stop that first, or publish another port")
    }
  }

  /// - Throws: `alreadyExists` if a one-off command has a port that the service needs in order to start.
  package static func requireReturned(to service: ClusterService, in view: StoreView) throws(WarrenError) {
    if service.spec.task.ports.isEmpty || service.spec.mode.replicas == 0 { return }
    let nodes = Set(view.wantedTasks(of: service).map(\.nodeID))
    for run in view.tasks where run.isOneOff && !run.status.state.isTerminal && !run.spec.ports.isEmpty {
      let borrowed = PortIndex(run.spec.ports)
      let needed = service.spec.task.ports.filter { $0.isMesh || nodes.contains(run.nodeID) }
      guard let port = needed.first(where: { borrowed.conflict(with: $0) != nil }) else { continue }
      throw WarrenError(
        .alreadyExists,
        "service \(service.spec.name) cannot start; port \(port.displayText) is taken by \(run.displayName); "
          + "nothing was changed; wait until that command has ended, or end it with 'warren task stop \(run.id)'")
    }
  }

  private static func isIdle(_ service: ClusterService, in view: StoreView) -> Bool {
    if service.control.isStopped || service.spec.mode.replicas == 0 { return true }
    let tasks = view.wantedTasks(of: service)
    return !tasks.isEmpty && tasks.allSatisfy(\.hasGivenUp)
  }
}
