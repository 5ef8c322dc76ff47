import ClusterModel
import ClusterStore
import ManagerCore

/// Chooses the node for a service that publishes a port on one address, or for public clients of one node. Pure.
///
/// The node is a preference, not a constraint, so that a database on `127.0.0.1:5432` can still move and fail over.
enum PortNodes {
  static func assign(to id: ServiceID, localNode: NodeID?, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    guard var service = view.service(id) else { return }
    let node = node(for: service, localNode: localNode, in: view)
    if node == service.portNode { return }
    service.portNode = node
    try transaction.put(service)
  }

  private static func node(for service: ClusterService, localNode: NodeID?, in view: StoreView) -> NodeID? {
    let addresses = service.spec.task.addressBoundPorts.map(\.hostIP)
    if service.spec.mode == .global { return nil }
    if addresses.isEmpty {
      // Beside its task on any other node, the port would answer no public client.
      let audience = service.spec.task.ports.first { !$0.isMesh }?.audience ?? []
      return audience.count == 1 ? audience.first : nil
    }
    let workers = view.nodes.filter(\.isWorker).sorted { ($0.meta.createdAt, $0.id) < ($1.meta.createdAt, $1.id) }
    let owners = workers.filter { $0.description.underlay?.addresses.contains(where: addresses.contains) == true }
    if owners.count == 1 { return owners.first?.id }
    let running = view.wantedTasks(of: service).first { $0.slot == 1 }?.nodeID
    // The last choice is the oldest worker, so repeated remote runs of `compose down` and `up` pick the same node.
    let choices = [service.portNode, running, localNode].compactMap(\.self) + workers.map(\.id)
    return choices.first { view.node($0)?.isWorker == true }
  }
}
