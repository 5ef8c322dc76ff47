import ClusterModel
import ClusterStore

/// Stores the present nodes in the ports that 0.8.0 opened with Compose's life cycle. They answer public clients on
/// those nodes as before, but not on a node that joins later.
enum FormerPorts {
  static func steps(in view: StoreView) -> [Migration.Step] {
    let nodes = view.nodes.filter(\.isWorker).map(\.id).sorted()
    let services = view.services.filter { $0.spec.stack != nil }.sorted(on: \.spec.name).filter { service in
      ([service.spec.task] + service.revisions.map(\.task)).contains { limited($0, to: nodes) != $0 }
    }
    let deploys = view.stacks.sorted(on: \.name).flatMap(view.deploys).filter { deploy in
      deploy.services.contains { limited($0.task, to: nodes) != $0.task }
    }
    return services.map { limit($0, to: nodes) } + deploys.map { limit($0, to: nodes) }
  }

  private static func limit(_ listed: ClusterService, to nodes: [NodeID]) -> Migration.Step {
    Migration.Step("service \(listed.spec.name)") { transaction in
      guard var service = transaction.view.service(listed.id) else { return }
      service.spec.task = limited(service.spec.task, to: nodes)
      for index in service.revisions.indices {
        service.revisions[index].task = limited(service.revisions[index].task, to: nodes)
      }
      try transaction.put(service)
      // Other nodes learn of a port from its tasks.
      for var task in transaction.view.tasks(ofService: service.id) where !task.status.state.isTerminal {
        task.spec = limited(task.spec, to: nodes)
        try transaction.put(task)
      }
    }
  }

  /// `up` after `down`, and a rollback, take the ports from a deploy's record.
  private static func limit(_ listed: StackDeploy, to nodes: [NodeID]) -> Migration.Step {
    Migration.Step("deploy \(listed.id)") { transaction in
      let view = transaction.view
      guard var deploy = view.stack(listed.stack).map(view.deploys)?.first(where: { $0.id == listed.id }) else {
        return
      }
      for index in deploy.services.indices {
        deploy.services[index].task = limited(deploy.services[index].task, to: nodes)
      }
      try transaction.put(deploy)
    }
  }

  private static func limited(_ template: TaskSpec, to nodes: [NodeID]) -> TaskSpec {
    guard template.followsCompose, template.network == .bridge else { return template }
    var result = template
    for (index, port) in template.ports.enumerated() where port.isOnEveryAddress {
      result.ports[index].publicNodes = port.publicNodes ?? nodes
    }
    return result
  }
}
