import ClusterModel
import ClusterStore

/// A stack's history of deploys.
extension StoreTransaction {
  /// Adds the stack as it is now to its history, unless that is what the current deploy says.
  /// - Parameter services: the declared ones. Those of the deploy before that still exist are added.
  mutating func recordDeploy(
    ofStack name: String, services ids: [ServiceID], pruned: [ClusterService], restores: UInt64?
  ) throws {
    var stack = view.stack(name) ?? ClusterStack(name: name)
    let last = view.currentDeploy(of: stack)
    let services = updateMembers(of: &stack).filter { ids.contains($0.id) || last?.images[$0.spec.name] != nil }
    for service in pruned {
      stack.prunedImages[service.spec.task.container.image] = service.imageDigests[service.revision]
    }
    var deploy = view.snapshot(of: services, as: (last?.number ?? 0) + 1, of: stack)
    deploy.restores = restores
    deploy.changes = deploy.differences(from: last ?? StackDeploy(stack: name, number: 0))
    let isUncompared = deploy.services.isEmpty && services.contains { $0 != base.service($0.id) }
    if !services.isEmpty, !deploy.changes.isEmpty || isUncompared {
      if let last, base.hasFailed(last, of: stack) { stack.failedDeploys.append(last.number) }
      // A second rollback undoes the first, and never goes further back by itself.
      let candidates = restores == nil ? stack.deploys : Array(stack.deploys.suffix(1))
      deploy.previous = candidates.last { !stack.failedDeploys.contains($0) }
      try append(deploy, to: &stack)
    }
    // Also when it is unchanged, so that a deletion that begins meanwhile makes the deploy start over.
    if !stack.members.isEmpty { try put(stack) }
  }

  /// A service that a rollback creates again runs the image that it ran before, wherever its tag points now.
  mutating func restoreImageDigests(of ids: [ServiceID], inStack name: String, before: StoreView) throws {
    for var service in ids.compactMap(view.service) where before.service(service.id) == nil {
      service.imageDigests[service.revision] = view.stack(name)?.prunedImages[service.spec.task.container.image]
      try put(service)
    }
  }

  /// The caller stores the stack.
  mutating func append(_ deploy: StackDeploy, to stack: inout ClusterStack) throws {
    try put(deploy)
    stack.deploys.append(deploy.number)
    let surplus = max(0, stack.deploys.count - ClusterStack.mostDeploys)
    try dropDeploys(Array(stack.deploys.filter { $0 != deploy.previous }.prefix(surplus)), of: &stack)
  }

  /// Also removes the secret values that only these deploys kept. The caller stores the stack.
  mutating func dropDeploys(_ numbers: [UInt64], of stack: inout ClusterStack) throws {
    let dropped = view.deploys(of: stack).filter { numbers.contains($0.number) }
    for deploy in dropped { try remove(deploy) }
    stack.deploys.removeAll(where: numbers.contains)
    stack.failedDeploys.removeAll(where: numbers.contains)
    let images = Set(view.deploys(of: stack).flatMap(\.images.values))
    stack.prunedImages = stack.prunedImages.filter { images.contains($0.key) }
    try removeUnusedValues(among: dropped.flatMap(\.secrets).map(\.currentValue))
  }
}

extension StoreView {
  func snapshot(of services: [ClusterService], as number: UInt64, of stack: ClusterStack) -> StackDeploy {
    var deploy = StackDeploy(stack: stack.name, number: number)
    for var spec in services.map(\.spec) {
      deploy.images[spec.name] = spec.task.container.image
      spec.task = spec.task.withoutSecretVersions
      deploy.services.append(spec)
    }
    let used = resources(usedBy: deploy.services)
    deploy.volumes = used.filter { $0.kind == .volume }.map(\.name).sorted()
    for member in stack.members where used.contains(member) {
      if let kind = member.secretKind, var secret = secret(kind, named: member.name) {
        secret.meta = Meta()
        secret.bindings = 0
        deploy.secrets.append(secret)
      } else if member.kind == .network, var network = network(named: member.name) {
        network.meta = Meta()
        network.bindings = 0
        deploy.networks.append(network)
      }
    }
    let labelBytes = deploy.services.flatMap(\.labels).reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
    let bytes = deploy.services.reduce(labelBytes) { $0 + $1.task.approximateBytes }
    if bytes > StackDeploy.mostSpecBytes { deploy.services = [] }
    return deploy
  }
}
