package import ClusterModel
package import ClusterStore
import Orchestration

/// Predicts which of Warren's own ports the nodes will give up because these services publish them.
package struct YieldPlan: Sendable {
  /// The fallback ports that Warren would move to. Other nodes must be able to reach them, or the change is refused.
  package private(set) var probes: [PortProbe] = []
  package private(set) var findings: [Finding] = []

  package init(for specs: [ServiceSpec], in view: StoreView, now: Timestamp) {
    for spec in specs where view.publishesOwnPort(spec) {
      let old = view.service(named: spec.name)
      let added = Array(Set(spec.task.ports).subtracting(old?.spec.task.ports ?? []))
      let hosts = Self.likelyNodes(of: ClusterService(id: old?.id ?? "", spec: spec), in: view, now: now)
      for node in view.nodes.sorted(on: \.id) {
        let ports = added.filter { $0.isMesh || hosts.contains(node.id) }
        for own in node.yieldablePorts where own.isWanted(by: ports) { add(own, of: node, for: spec) }
      }
    }
  }

  /// Predicts the nodes that the service will run on. A wrong guess is safe: the actual node requests the same port
  /// check before it gives up a port.
  private static func likelyNodes(of service: ClusterService, in view: StoreView, now: Timestamp) -> [NodeID] {
    let fitting = Scheduler.nodes(fitting: service, beside: view.tasks, nodes: view.nodes, now: now)
    return service.spec.mode.replicas.map { Array(fitting.prefix(min($0, 1))) } ?? fitting
  }

  private mutating func add(_ own: OwnPort, of node: ClusterNode, for spec: ServiceSpec) {
    let probe = PortProbe(own, of: node)
    if own.isClusterPort, !own.isYielded, !probes.contains(probe) { probes.append(probe) }
    let text =
      "Warren yields port \(own.port)/\(own.transport) to service \(spec.name), "
      + "and uses port \(own.secondPort) for \(own.purpose) meanwhile"
    let finding = Finding(.portYielded, ObjectName(.service, spec.name), text: text)
    if !findings.contains(finding) { findings.append(finding) }
  }
}

extension StoreView {
  /// Whether the service publishes a port that Warren itself uses on some node, and can give up.
  package func publishesOwnPort(_ spec: ServiceSpec) -> Bool {
    let ports = spec.task.ports
    return !ports.isEmpty && nodes.contains { $0.description.ownPorts.contains { $0.isWanted(by: ports) } }
  }
}
