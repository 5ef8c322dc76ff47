import ClusterModel
import ClusterStore
import Orchestration

/// Chooses the nodes on which a port of `compose up` answers public clients. Pure.
///
/// Under Docker, a port is open on the one machine that the owner typed the command on. A cluster's other nodes may
/// have a public address, and their firewalls do not see forwarded traffic.
struct PortAudience {
  let view: StoreView
  /// The node on the client's machine, if any.
  let localNode: NodeID?
  /// False if new ports answer everywhere, as those of Swarm do.
  let limitsNewPorts: Bool

  /// - Parameter spec: as its file declares it, before a constraint is added for a relative path.
  func choose(for spec: inout ServiceSpec, replacing old: ServiceSpec?) {
    guard spec.task.network == .bridge, !spec.task.ports.isEmpty, !spec.isIngressProxy else { return }
    let named = nodes(namedBy: spec.task.placement)
    let chosen = named.union(Self.deployingNode(localNode, in: view).map { [$0] } ?? [])
    let keepsConstraints = old.map { hasSameNames(named, as: $0.task) } ?? true
    let earlier = Self.byIdentity(old?.task.ports ?? [])
    // `compose restart` sends the stored ports, which have their nodes.
    for (index, port) in spec.task.ports.enumerated() where port.isOnEveryAddress && port.publicNodes == nil {
      var nodes = limitsNewPorts ? chosen : nil
      // A port that was open only beside its task is new to the other nodes.
      if let stored = earlier[Self.identity(of: port)], stored.publicNodes != nil || stored.isMesh || !port.isMesh {
        let isChosenAgain = stored.isPublic != port.isPublic || !keepsConstraints
        // A constraint may name a node that has joined since the last deploy.
        nodes = stored.publicNodes.map { isChosenAgain ? chosen : named.union($0) }
      }
      spec.task.ports[index].publicNodes = nodes?.sorted()
    }
  }

  /// Says where the service's new and changed ports answer public clients, unless that is on every node by default.
  static func findings(for spec: ServiceSpec, replacing old: ServiceSpec?, in view: StoreView) -> [Finding] {
    let earlier = byIdentity(old?.task.ports ?? [])
    let changed = spec.task.ports.filter { port in
      earlier[identity(of: port)].map { $0.audience != port.audience } ?? (port.audience != nil || port.isPublic != nil)
    }
    let workers = Array(view.nodes.filter(\.isWorker))
    let groups = Dictionary(grouping: changed) { reach(of: $0, among: workers) }
    return groups.compactMap { reach, ports in
      guard let reach else { return nil }
      let names = ports.map { "\($0.hostPort)\($0.transport == .udp ? "/udp" : "")" }.abridgedList
      let when = ports.contains { earlier[identity(of: $0)] != nil } ? ", once its old tasks are gone," : ""
      let text = "\(spec.name) answers\(when) on port\(ports.count > 1 ? "s" : "") \(names): \(reach)"
      return Finding(.portAudience, ObjectName(.service, spec.name), text: text)
    }.sorted(on: \.text)
  }

  /// - Returns: nil on a single server, where the port is what it would be under Docker.
  private static func reach(of port: PublishedPort, among workers: [ClusterNode]) -> String? {
    let open = workers.filter { port.answersPublicClients(on: $0.id) || $0.description.featureLevel < .release09 }
    let condition = port.isMesh ? "" : " while a task runs there"
    switch open.count {
    case workers.count: return workers.count == 1 ? nil : "all clients on every node\(condition)"
    case 0 where port.isPublic == false: return "only private clients"
    case 0:
      return "only private clients; for public ones, constrain the service to a node with node.hostname==NAME, "
        + "or give it 'x-warren: {public: true}' for every node"
    default:
      return "public clients on \(open.map(\.id).sorted().abridgedList)\(condition), and only private ones elsewhere"
    }
  }

  static func deployingNode(_ localNode: NodeID?, in view: StoreView) -> NodeID? {
    let workers = view.nodes.filter(\.isWorker).map(\.id)
    return workers.count == 1 ? workers.first : workers.first { $0 == localNode }
  }

  private func nodes(namedBy placement: Placement) -> Set<NodeID> {
    let names = placement.constraints.compactMap { try? Constraint(parsing: $0) }.filter {
      $0.op == .equal && [.id, .hostname].contains($0.key)
    }
    return Set(names.flatMap { view.nodes.filter($0.matches).map(\.id) })
  }

  /// A stored `node.id` may be the user's, or have been added for a relative path, or both.
  private func hasSameNames(_ named: Set<NodeID>, as stored: TaskSpec) -> Bool {
    if stored.placement.constraints.isEmpty { return named.isEmpty }
    return named.isSubset(of: nodes(namedBy: stored.placement))
      && named.isSuperset(of: nodes(namedBy: PathRecords(view.volumes).ownPlacement(of: stored)))
  }

  /// A file has no number for a port that a manager assigns.
  private static func identity(of port: PublishedPort) -> String {
    (port.isOnEveryAddress ? "" : port.hostIP)
      + " \(port.isAssigned ? ":\(port.containerPort)" : "\(port.hostPort)")/\(port.transport)"
  }

  private static func byIdentity(_ ports: [PublishedPort]) -> [String: PublishedPort] { ports.indexed(by: identity) }
}
