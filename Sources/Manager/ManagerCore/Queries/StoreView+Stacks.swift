package import ClusterModel
package import ClusterStore
import Orchestration

extension StoreView {
  package func findStack(_ name: String) throws(WarrenError) -> ClusterStack {
    if let stack = stack(name) { return stack }
    throw WarrenError(missing: .stack(name), "there is no stack \(name)", see: "warren stack list")
  }

  package func services(ofStack name: String) -> [ClusterService] {
    services.filter { $0.spec.stack == name }.sorted(on: \.spec.name)
  }

  /// Returns the service's tasks that are meant to run, without one-off or scheduled runs.
  package func wantedTasks(of service: ClusterService) -> [ClusterTask] {
    tasks(ofService: service.id).filter(\.isMeantToRun)
  }

  package func isOnDownNode(_ task: ClusterTask) -> Bool { task.nodeID.flatMap(node)?.state == .down }

  /// Returns the service's tasks that have a node and have not ended, without one-off or scheduled runs.
  package func placedTasks(of service: ClusterService) -> [ClusterTask] {
    tasks(ofService: service.id).filter { $0.isPlaced && !$0.status.state.isTerminal }
  }

  /// Returns the stack's deploys, oldest first.
  package func deploys(of stack: ClusterStack) -> [StackDeploy] {
    stack.deploys.compactMap { stackDeploys[StackDeploy.id(of: stack.name, number: $0)] }
  }

  package func currentDeploy(of stack: ClusterStack) -> StackDeploy? { deploys(of: stack).last }

  /// What the stack remembers of this service since `compose down` deleted it.
  package func downService(_ spec: ServiceSpec) -> DownService? {
    spec.stack.flatMap(stack)?.downServices.first { $0.name == spec.name }
  }

  /// The specs that the stack's services had when `compose down` deleted them.
  package func downSpecs(ofStack name: String?) -> [ServiceSpec] {
    guard let stack = name.flatMap(stack), !stack.downServices.isEmpty else { return [] }
    return currentDeploy(of: stack)?.services.filter { downService($0) != nil } ?? []
  }

  package func contains(_ object: ObjectName) -> Bool {
    switch object.kind {
    case .service: service(named: object.name) != nil
    case .network: (try? findNetwork(object.name, orID: false)) != nil
    case .volume: volume(named: object.name) != nil
    case .secret, .config: secret(named: object) != nil
    }
  }

  /// Maps each stack's name to the objects that carry its label. The label alone decides, not who created the object.
  /// - Parameter only: the one stack that is wanted; nil for all.
  package func labelledMembers(of only: String? = nil) -> [String: [ObjectName]] {
    var members: [String: [ObjectName]] = [:]
    func isWanted(_ labels: [String: String]) -> Bool { only == nil || labels[ServiceSpec.stackLabel] == only }
    func add(_ object: ObjectName, _ labels: [String: String]) {
      if let stack = labels[ServiceSpec.stackLabel], !stack.isEmpty { members[stack, default: []].append(object) }
    }
    for service in services.filter({ isWanted($0.spec.labels) }) {
      add(ObjectName(.service, service.spec.name), service.spec.labels)
    }
    for network in networks where isWanted(network.labels) { add(ObjectName(.network, network.name), network.labels) }
    for secret in secrets where secret.kind != .registry && isWanted(secret.labels) {
      add(ObjectName(secret.kind, secret.name), secret.labels)
    }
    for volume in volumes.filter({ isWanted($0.labels) }) {
      // A global service's per-node volume NAME@NODE belongs to a stack only if the volume NAME does. NAME may be
      // external to the stack.
      let original = self.volume(named: String(volume.name.prefix { $0 != "@" })) ?? volume
      if original.labels[ServiceSpec.stackLabel] == volume.labels[ServiceSpec.stackLabel] {
        add(ObjectName(.volume, volume.name), volume.labels)
      }
    }
    return members.mapValues { $0.sorted() }
  }

  /// The stored networks, volumes, secrets and configs that these specs name, spelled as they are stored.
  package func resources(usedBy specs: [ServiceSpec]) -> Set<ObjectName> {
    var used: Set<ObjectName> = []
    for task in specs.map(\.task) {
      used.formUnion(task.networks.compactMap { network(named: $0.name) }.map { ObjectName(.network, $0.name) })
      used.formUnion(task.namedVolumes.compactMap { volume(named: $0.source) }.map { ObjectName(.volume, $0.name) })
      used.formUnion(task.container.secretReferences.map { ObjectName($0.use.kind, $0.reference.name) })
    }
    return used
  }
}

extension ClusterStack {
  package func requireDeployable() throws(WarrenError) {
    guard deleting else { return }
    throw WarrenError(
      .failedPrecondition,
      "stack \(name) is being deleted; nothing was changed; wait for that with 'warren stack delete \(name)'")
  }
}

extension TaskSpec {
  package var withoutSecretVersions: TaskSpec {
    var task = self
    task.container.updateSecretReferences { _, reference in
      reference.secretID = ""
      reference.version = 0
    }
    return task
  }
}

extension StoreView {
  /// - Parameter names: service names, with or without the stack's prefix. An empty list means all of the stack's
  ///   services.
  package func findServices(_ names: [String], ofStack stack: String) throws -> [ClusterService] {
    let all = services(ofStack: stack).filter { !$0.deleting }
    if all.isEmpty { throw WarrenError(.notFound, "stack \(stack) has no services; deploy it first") }
    if names.isEmpty { return all }
    return try names.map { name in
      if let service = all.first(where: { ["\(stack)_\(name)", name].contains($0.spec.name) }) { return service }
      throw WarrenError(.notFound, "stack \(stack) has no service \(name.quoted); see: warren stack services \(stack)")
    }.distinct(by: \.id)
  }
}
