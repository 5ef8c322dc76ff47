package import ClusterModel
package import ClusterStore
package import ManagerCore
import Orchestration

extension Deploy {
  /// Creates a deploy that rolls a stack back to an earlier deploy.
  /// - Parameters:
  ///   - expected: the deploy that must be the current one; nil skips that check.
  ///   - number: the deploy to return to; nil for the previous deploy.
  package init(
    rollingBack name: String, from expected: UInt64? = nil, to number: UInt64?, in view: StoreView,
    sealer: SecretSealer, newID: () -> ServiceID
  ) throws {
    let stack = try view.findStack(name)
    try stack.requireDeployable()
    let current = view.currentDeploy(of: stack)
    if let expected, expected != current?.number {
      throw WarrenError(
        .conflict,
        "stack \(name) was deployed or rolled back by someone else meanwhile; nothing was changed; "
          + "see: warren stack history \(name)")
    }
    let target = try Self.target(number, of: stack, in: view)
    self.init()
    self.stack = stack.name
    restores = target.origin
    if target.origin <= current?.origin ?? 0, !DeployHistory.hasFailed(target, of: stack, in: view) {
      rolloutKind = .rollback
    }
    prunes = true
    services = try target.services.map { spec in
      let old = view.service(named: spec.name)
      if old?.deleting == true { throw Self.refusal(target, "service \(spec.name) is still being deleted; try again") }
      let version = old?.meta.version ?? 0
      return Service(spec: Self.releasingTakenPorts(of: spec, in: view), version: version, newID: newID())
    }
    let successor = view.stackDeploys[StackDeploy.id(of: stack.name, number: target.number + 1)]
    for index in services.indices {
      let name = services[index].spec.name
      services[index].digest = successor?.previousDigests[name] ?? target.digests[name]
      remarks += services[index].dropLivePaths(changedFrom: target, to: current)
    }
    // Ignore services that no deploy created: those that only carry the stack's label, or exist only for `compose run`.
    let deployed = current?.images ?? [:]
    let others = view.services(ofStack: stack.name).filter { deployed[$0.spec.name] == nil || $0.isDormant }
      .map(\.spec.name)
    ignoredServices = Set(others.map { $0.lowercased() })
    for var network in target.networks {
      network.id = .random()
      resources.networks.append(network)
    }
    if let lost = target.volumes.first(where: { view.volume(named: $0) == nil }) {
      throw Self.refusal(
        target,
        "volume \(lost) has been deleted, and its services would start empty; "
          + "bring it back with 'warren volume undelete \(lost)', or with 'volume import' or 'volume create'; "
          + "if it was a relative path, deploy its files again")
    }
    for secret in target.secrets { try restore(secret, of: target, in: view, sealer) }
  }

  private static func target(_ number: UInt64?, of stack: ClusterStack, in view: StoreView) throws -> StackDeploy {
    let history = "see: warren stack history \(stack.name)"
    guard let number = number ?? view.currentDeploy(of: stack)?.previous else {
      throw WarrenError(
        .failedPrecondition,
        "stack \(stack.name) cannot be rolled back; "
          + (stack.deploys.count > 1
            ? "the deploy before this one failed; choose one with --to; " : "it has no earlier deploy; ") + history)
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
    if let current, current.labels[ServiceSpec.stackLabel] != target.stack {
      let name = ObjectName(current.kind, current.name)
      return remarks.append(Finding(.kept, name, text: "\(name) is external now, and keeps its current value"))
    }
    if target.number <= view.stack(target.stack)?.downDeploy ?? 0 {
      let name = ObjectName(earlier.kind, earlier.name)
      guard let current else {
        throw Self.refusal(target, "'down' has deleted \(name); create it with 'warren compose up -d', and try again")
      }
      resources.restoredSecrets.append(current)
      return remarks.append(
        Finding(.kept, name, text: "\(name) keeps today's value, because 'down' deleted the earlier one"))
    }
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

  /// Clears the automatically assigned ports that another service has taken since, so that they are assigned anew.
  private static func releasingTakenPorts(of spec: ServiceSpec, in view: StoreView) -> ServiceSpec {
    var spec = spec
    let taken = PortIndex(view.services.filter { $0.spec.name != spec.name }.flatMap(\.spec.task.ports))
    for (index, port) in spec.task.ports.enumerated() where port.isAssigned {
      if taken.conflict(with: port) != nil { spec.task.ports[index].hostPort = 0 }
    }
    return spec
  }

  private static func refusal(_ target: StackDeploy, _ reason: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "stack \(target.stack) cannot return to deploy \(target.number); nothing was changed; \(reason)")
  }
}
