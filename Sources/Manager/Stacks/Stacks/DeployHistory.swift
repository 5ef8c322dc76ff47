package import ClusterModel
package import ClusterStore
import ManagerCore

package enum DeployHistory {
  /// Adds the stack's present state to its history, unless nothing has changed since the last recorded deploy.
  /// - Parameter services: the declared services. Services of the previous deploy that still exist are recorded too.
  static func recordDeploy(
    ofStack name: String, services ids: [ServiceID], pruned: [ClusterService], restores: UInt64?, commit: String = "",
    alsoChanging changed: [String] = [], in transaction: inout StoreTransaction
  ) throws {
    let view = transaction.view
    var stack = view.stack(name) ?? ClusterStack(name: name)
    let last = view.currentDeploy(of: stack)
    let wasDown = !stack.downServices.isEmpty
    let services = StackRecords.updateMembers(of: &stack, in: view).filter {
      ids.contains($0.id) || last?.images[$0.spec.name] != nil
    }
    for service in pruned {
      stack.prunedImages[service.spec.task.container.image] = service.imageDigests[service.revision]
    }
    var deploy = snapshot(of: services, as: (last?.number ?? 0) + 1, of: stack, in: view)
    if let last { deploy.keep(stack.downServices.map(\.name), from: last) }
    deploy.restores = restores
    deploy.caller = transaction.caller
    deploy.commit = commit.clipped(toBytes: 80)
    // Read the last deploy from `base`, because this transaction may have rewritten that deploy's relative paths.
    var recorded = last.flatMap { transaction.base.stackDeploys[$0.id] } ?? last
    // `down` has deleted the secrets, so those of the next `up` are no change.
    if recorded?.number == stack.downDeploy { recorded?.secrets = deploy.secrets }
    let hasLastFailed = last.map { hasFailed($0, of: stack, in: transaction.base) } ?? false
    if let recorded, !hasLastFailed { deploy.previousDigests = runningDigests(of: recorded, in: transaction.base) }
    let differences = deploy.differences(from: recorded ?? StackDeploy(stack: name, number: 0))
    deploy.changes = Set(differences + changed.map { ObjectName(.service, $0) }).sorted()
    let isUncompared = deploy.services.isEmpty && services.contains { $0 != transaction.base.service($0.id) }
    if !services.isEmpty, !deploy.changes.isEmpty || isUncompared {
      if let last, hasLastFailed, !stack.failedDeploys.contains(last.number) {
        stack.failedDeploys.append(last.number)
      }
      // A rollback's only candidate for `previous` is the deploy that it replaces, so a second rollback undoes it.
      let candidates = restores == nil ? stack.deploys : Array(stack.deploys.suffix(1))
      deploy.previous = candidates.last { !stack.failedDeploys.contains($0) }
      try append(deploy, to: &stack, in: &transaction)
    } else if var last, wasDown, stack.downServices.isEmpty {
      // The last deploy runs again, with new values of its secrets.
      last.secrets = deploy.secrets
      try transaction.put(last)
      stack.downDeploy = min(stack.downDeploy, last.number - 1)
      stack.failedDeploys.removeAll { $0 == last.number }
    }
    // Write the stack even if it is unchanged, so that a concurrent deletion conflicts with this deploy.
    if !stack.members.isEmpty { try transaction.put(stack) }
  }

  /// Records the stack's present state as a deploy, so that rolling back an update does not also undo changes made
  /// since the last deploy, such as by `service scale`.
  /// - Returns: the number of the current deploy; 0 if the stack is not deployed.
  package static func recordCurrentState(ofStack name: String, in transaction: inout StoreTransaction) throws -> UInt64
  {
    try StackRecords.prepareDeploy(ofStack: name, in: &transaction)
    try recordDeploy(ofStack: name, services: [], pruned: [], restores: nil, in: &transaction)
    return transaction.view.stack(name)?.deploys.last ?? 0
  }

  /// Marks the current deploy as failed, so that `stack rollback` does not return to it after another deploy has
  /// replaced it.
  package static func markCurrentAsFailed(ofStack name: String, in transaction: inout StoreTransaction) throws {
    var stack = try transaction.view.findStack(name)
    stack.failedDeploys += stack.deploys.suffix(1)
    try transaction.put(stack)
  }

  /// Stores what only the running services can tell about the current deploy, before they are deleted. The caller stores
  /// the stack.
  static func settleCurrentDeploy(of stack: inout ClusterStack, in transaction: inout StoreTransaction) throws {
    guard let old = transaction.view.currentDeploy(of: stack) else { return }
    guard !hasFailed(old, of: stack, in: transaction.view) else {
      if !stack.failedDeploys.contains(old.number) { stack.failedDeploys.append(old.number) }
      return
    }
    var deploy = old
    deploy.digests.merge(runningDigests(of: old, in: transaction.view)) { $1 }
    if deploy != old { try transaction.put(deploy) }
  }

  /// Keeps the deploys, and removes the secret values that only they needed.
  static func dropSecretValues(of stack: inout ClusterStack, in transaction: inout StoreTransaction) throws {
    guard let last = stack.deploys.last, stack.downDeploy != last else { return }
    stack.downDeploy = last
    try transaction.put(stack)
    let values = transaction.view.deploys(of: stack).flatMap(\.secrets).map(\.currentValue)
    try SecretRules.removeUnusedValues(among: values, in: &transaction)
  }

  /// Sets a deploy's checkpoint, unless that deploy is no longer kept.
  package static func setCheckpoint(
    _ checkpoint: DataCheckpoint?, ofDeploy number: UInt64, ofStack name: String, in transaction: inout StoreTransaction
  ) throws {
    guard var deploy = transaction.view.stackDeploys[StackDeploy.id(of: name, number: number)] else { return }
    deploy.checkpoint = checkpoint
    try transaction.put(deploy)
  }

  private static func runningDigests(of deploy: StackDeploy, in view: StoreView) -> [String: String] {
    let services = deploy.images.keys.compactMap(view.service(named:)).filter { deploy.has($0.spec.task, for: $0) }
    return services.indexed(by: \.spec.name).compactMapValues(\.imageDigest)
  }

  /// Pins each service that a rollback recreates to its earlier image digest, even if its tag has moved since.
  static func restoreImageDigests(
    of ids: [ServiceID], inStack name: String, before: StoreView, in transaction: inout StoreTransaction
  ) throws {
    for var service in ids.compactMap(transaction.view.service) where before.service(service.id) == nil {
      guard let digest = transaction.view.stack(name)?.prunedImages[service.spec.task.container.image],
        service.imageDigest == nil
      else { continue }
      service.imageDigests[service.revision] = digest
      try transaction.put(service)
    }
  }

  /// Stores the deploy, and drops the oldest ones beyond the limit. The caller stores the stack.
  static func append(
    _ deploy: StackDeploy, to stack: inout ClusterStack, in transaction: inout StoreTransaction
  ) throws {
    try transaction.put(deploy)
    stack.deploys.append(deploy.number)
    let surplus = max(0, stack.deploys.count - ClusterStack.mostDeploys)
    try dropDeploys(Array(stack.deploys.filter { $0 != deploy.previous }.prefix(surplus)), of: &stack, in: &transaction)
  }

  /// Removes the deploys, and the secret values that only those deploys needed. The caller stores the stack.
  static func dropDeploys(
    _ numbers: [UInt64], of stack: inout ClusterStack, in transaction: inout StoreTransaction
  ) throws {
    let dropped = transaction.view.deploys(of: stack).filter { numbers.contains($0.number) }
    for deploy in dropped { try transaction.remove(deploy) }
    stack.deploys.removeAll(where: numbers.contains)
    stack.failedDeploys.removeAll(where: numbers.contains)
    if stack.deploys.isEmpty { stack.downDeploy = 0 }
    let images = Set(transaction.view.deploys(of: stack).flatMap(\.images.values))
    stack.prunedImages = stack.prunedImages.filter { images.contains($0.key) }
    try SecretRules.removeUnusedValues(among: dropped.flatMap(\.secrets).map(\.currentValue), in: &transaction)
  }

  static func snapshot(
    of services: [ClusterService], as number: UInt64, of stack: ClusterStack, in view: StoreView
  ) -> StackDeploy {
    var deploy = StackDeploy(stack: stack.name, number: number)
    for var spec in services.map(\.spec) {
      deploy.images[spec.name] = spec.task.container.image
      spec.task = spec.task.withoutSecretVersions
      deploy.services.append(spec)
    }
    deploy.digests = services.indexed(by: \.spec.name).compactMapValues(\.imageDigest)
    let used = view.resources(usedBy: deploy.services)
    deploy.volumes = used.filter { $0.kind == .volume }.map(\.name).sorted()
    for member in stack.members where used.contains(member) {
      if var secret = view.secret(named: member) {
        secret.meta = Meta()
        secret.bindings = 0
        deploy.secrets.append(secret)
      } else if member.kind == .network, var network = view.network(named: member.name) {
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

  /// Whether the deploy did not succeed: one of its rollouts is paused, staged or rolled back, or waits for a job.
  package static func hasFailed(_ deploy: StackDeploy, of stack: ClusterStack, in view: StoreView) -> Bool {
    guard deploy.number == stack.deploys.last else { return stack.failedDeploys.contains(deploy.number) }
    return deploy.images.keys.compactMap(view.service(named:)).contains { service in
      if service.awaitsSteps, service.isMeantToRun { return true }
      if service.awaitsJobs, !StartGate.blockers(of: service, in: view).isEmpty { return true }
      guard let rollout = service.rollout else { return false }
      let digest = deploy.digests[service.spec.name]
      if rollout.kind == .rollback, let digest, digest != service.imageDigest,
        digest == service.imageDigests[rollout.from]
      {
        return true
      }
      if deploy.has(service.spec.task, for: service) { return [.paused, .staged].contains(rollout.state) }
      guard rollout.kind == .rollback, let left = service.template(of: rollout.from) else { return false }
      return deploy.has(left, for: service)
    }
  }
}

extension StackDeploy {
  /// Adds the services that are down as the last deploy had them, so that a partial `up` does not count as removing them.
  fileprivate mutating func keep(_ names: [String], from last: StackDeploy) {
    let kept = names.filter { images[$0] == nil && last.images[$0] != nil }
    if kept.isEmpty { return }
    for name in kept {
      images[name] = last.images[name]
      digests[name] = last.digests[name]
    }
    if !services.isEmpty { services += last.services.filter { kept.contains($0.name) } }
    networks = (networks + last.networks).distinct(by: \.name)
  }

  /// Whether this is the template that the deploy gave the service.
  fileprivate func has(_ template: TaskSpec, for service: ClusterService) -> Bool {
    let hasOtherValue = template.container.secretReferences.contains { _, reference in
      secrets.contains { $0.id == reference.secretID && $0.version != reference.version }
    }
    return !hasOtherValue && services.first { $0.name == service.spec.name }?.task == template.withoutSecretVersions
  }
}
