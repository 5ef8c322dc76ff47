package import ClusterModel
package import ClusterStore
import Orchestration

/// Which of Warren's own ports the nodes will yield when services get new specs. Pure.
package struct YieldPlan: Sendable {
  /// The second ports that other nodes must be able to reach before the change is accepted.
  package private(set) var probes: [PortProbe] = []
  package private(set) var findings: [Finding] = []

  package init(for specs: [ServiceSpec], in view: StoreView, now: Timestamp) {
    for spec in specs where view.publishesOwnPort(spec) {
      let old = view.service(named: spec.name)
      let added = Array(Set(spec.task.ports).subtracting(old?.spec.task.ports ?? []))
      let isMixed = view.nodes.hasNodeWithoutSecondPorts
      let hosts = Self.likelyNodes(of: ClusterService(id: old?.id ?? "", spec: spec), in: view, now: now)
      for node in view.nodes.sorted(on: \.id) {
        let ports = added.filter { $0.isMesh || hosts.contains(node.id) }
        for own in node.yieldablePorts(isMixed: isMixed) where own.isWanted(by: ports) { add(own, of: node, for: spec) }
      }
    }
  }

  /// The nodes that the service will probably run on. If the service runs on another node, that node requests the same
  /// check before it yields a port.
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
  /// Whether the service publishes a port that some node can yield.
  package func publishesOwnPort(_ spec: ServiceSpec) -> Bool {
    let ports = spec.task.ports
    return !ports.isEmpty && nodes.contains { $0.description.ownPorts.contains { $0.isWanted(by: ports) } }
  }
}
