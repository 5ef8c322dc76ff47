package import ClusterModel
package import ClusterStore

extension Deploy {
  /// The deploy that returns a stack to an earlier one.
  /// - Parameter number: nil for the previous deploy.
  package init(
    rollingBack name: String, to number: UInt64?, in view: StoreView, sealer: SecretSealer, newID: () -> ServiceID
  ) throws {
    let stack = try view.findStack(name)
    try stack.requireDeployable()
    let target = try Self.target(number, of: stack, in: view)
    self.init()
    self.stack = stack.name
    restores = target.number
    pruning = .members
    services = try target.services.map { spec in
      let old = view.service(named: spec.name)
      if old?.deleting == true { throw Self.refusal(target, "service \(spec.name) is still being deleted; try again") }
      return Service(spec: spec, version: old?.meta.version ?? 0, newID: newID())
    }
    // A service that was only given the stack's label is no part of any deploy.
    let deployed = view.currentDeploy(of: stack)?.images ?? [:]
    let others = view.services(ofStack: stack.name).map(\.spec.name).filter { deployed[$0] == nil }
    ignoredServices = Set(others.map { $0.lowercased() })
    for var network in target.networks {
      network.id = .random()
      resources.networks.append(network)
    }
    if let lost = target.volumes.first(where: { view.volume(named: $0) == nil }) {
      throw Self.refusal(
        target,
        "volume \(lost) has been deleted, and its services would start empty; "
          + "bring it back with 'warren volume import' or 'warren volume create'")
    }
    for secret in target.secrets { try restore(secret, of: target, in: view, sealer) }
  }

  private static func target(_ number: UInt64?, of stack: ClusterStack, in view: StoreView) throws -> StackDeploy {
    let history = "see: warren stack history \(stack.name)"
    guard let number = number ?? view.currentDeploy(of: stack)?.previous else {
      throw WarrenError(
        .failedPrecondition, "stack \(stack.name) cannot be rolled back; it has no earlier deploy; \(history)")
    }
    guard let target = view.stackDeploys[StackDeploy.id(of: stack.name, number: number)] else {
      throw WarrenError(
        .notFound,
        "stack \(stack.name) has no deploy \(number); the last \(ClusterStack.mostDeploys) are kept; \(history)")
    }
    if target.services.isEmpty { throw refusal(target, "its services were too large to keep; deploy its files again") }
    return target
  }

  private mutating func restore(
    _ earlier: ClusterSecret, of target: StackDeploy, in view: StoreView, _ sealer: SecretSealer
  ) throws {
    let current = view.secret(earlier.kind, named: earlier.name)
    // It has become external since.
    if let current, current.labels[ServiceSpec.stackLabel] != target.stack { return }
    guard let value = view.secretValue(earlier.currentValue) else {
      throw Self.refusal(
        target, "\(earlier.kind.noun) \(earlier.name) has been deleted with its values; deploy its files again")
    }
    if current?.id == earlier.id { return resources.restoredSecrets.append(earlier) }
    var secret = ClusterSecret(id: .random(), kind: earlier.kind, name: earlier.name)
    secret.labels = earlier.labels
    secret.isMemoryOnly = earlier.isMemoryOnly
    resources.secrets.append(DeclaredResources.Secret(secret: secret, data: try sealer.data(of: value)))
  }

  private static func refusal(_ target: StackDeploy, _ reason: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "stack \(target.stack) cannot return to deploy \(target.number); nothing was changed; \(reason)")
  }
}
