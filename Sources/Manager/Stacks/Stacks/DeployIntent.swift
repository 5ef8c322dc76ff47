import ClusterModel
import ClusterStore
import ManagerCore
import OCI
import WarrenAPI
import WarrenProto

/// Adapts the declared services to the cluster's current state.
struct DeployIntent: Sendable {
  let wire: Warren_V1_DeployIntent
  let isStack: Bool
  let isDryRun: Bool

  private var scope: Warren_V1_DeployScope { wire.scope }
  var servicesInScope: [Warren_V1_ServiceChange] { wire.services.filter { isInScope($0.spec.name) } }
  var coversAllServices: Bool { servicesInScope.count == wire.services.count && !scope.keepTemplates }

  private func isInScope(_ name: String) -> Bool { !wire.hasScope || scope.names.contains(name) }

  func decide(_ deploy: inout Deploy, in view: StoreView) throws(WarrenError) {
    var changing: [TaskSpec] = []
    let isProject = isProject(deploy.stack, in: view)
    let audience = PortAudience(
      view: view, localNode: deploy.localNode, limitsNewPorts: isProject || wire.fromComposeUp)
    for (index, var service) in deploy.services.enumerated() {
      let old = view.service(named: service.spec.name)
      if service.version == 0 { service.version = old?.meta.version ?? 0 }
      if old == nil { try Self.requireFreeContainerName(for: service.spec, in: view) }
      if isProject { try followCompose(&service.spec, replacing: old?.spec) }
      if scope.recreated.contains(service.spec.name) { service.recreates = true }
      service.renewsAnonymousVolumes = scope.renewAnonymousVolumes
      if scope.noStart { service.starts = false }
      if scope.skipDependencies, old?.waitsToStart != false {
        for list in ServiceSpec.dependencyLists {
          service.spec[keyPath: list].removeAll { !isInScope($0) }
        }
      }
      if scope.keepTemplates, let old {
        service.spec.task = old.spec.task
        service.relativeMounts = []
      } else {
        let earlier = Self.lastDeployed(service.spec, in: view)
        deploy.remarks += try adapt(&service.spec, replacing: old?.spec ?? earlier, in: view)
        audience.choose(for: &service.spec, replacing: earlier)
        changing.append(service.spec.task)
      }
      deploy.services[index] = service
    }
    // Services whose templates this deploy leaves alone are not orphans, and do not switch to a newly pulled image.
    let inactive = wire.services.map(\.spec.name).filter { scope.keepTemplates || !isInScope($0) }
    deploy.ignoredServices.formUnion(inactive.map { $0.lowercased() })
    if changing.count < wire.services.count { narrow(&deploy.resources, to: changing) }
  }

  /// Runs after the deploy is applied, for the steps that need to compare the old and new services.
  func finish(_ outcome: inout Deploy.Outcome, in transaction: inout StoreTransaction, now: Timestamp) throws {
    for new in outcome.services.compactMap(transaction.view.service) {
      if wire.services.contains(where: \.hasLifeCycle) {
        let earlier = Self.lastDeployed(new.spec, in: transaction.base)
        outcome.findings += PortAudience.findings(for: new.spec, replacing: earlier, in: transaction.view)
      }
      guard let old = transaction.base.service(new.id) else { continue }
      if let finding = Self.lifeCycleChange(from: old.spec.task, to: new.spec) { outcome.findings.append(finding) }
      // Only an unchanged service needs to be started explicitly, since the tasks of a new revision start anyway.
      if wire.startExited, !scope.noStart, old.revision == new.revision {
        try ControlRules.control(new, .start, grace: nil, now: now, in: &transaction)
      }
    }
  }

  /// Stores what the deploy has decided about its stack.
  func record(_ deploy: Deploy, in transaction: inout StoreTransaction) throws {
    guard var stack = deploy.stack.flatMap(transaction.view.stack) else { return }
    if !stack.isProject, isProject(stack.name, in: transaction.base) {
      stack.isProject = true
      try transaction.put(stack)
    }
    try StackMachines.record(deploy, in: &transaction)
  }

  /// The command that creates a stack decides. Volumes and one-off commands may be there before that.
  private func isProject(_ name: String?, in view: StoreView) -> Bool {
    guard let name else { return false }
    let stack = view.stack(name)
    let isNew = stack?.downServices.isEmpty != false && view.services(ofStack: name).allSatisfy(\.spec.isOnlyForRuns)
    return stack?.isProject == true || isNew && wire.fromComposeUp
  }

  private func followCompose(_ spec: inout ServiceSpec, replacing old: ServiceSpec?) throws(WarrenError) {
    guard let declared = wire.services.first(where: { $0.spec.name == spec.name }), declared.hasLifeCycle else {
      // `compose restart` sends the stored spec, and a client of 0.8.0 decides the life cycle itself.
      guard spec.task.followsCompose else {
        throw WarrenError(
          .failedPrecondition,
          "this client is too old to deploy \(spec.name), which has 'deploy' and is in a project; "
            + "nothing was changed; upgrade it"
        )
      }
      if spec.task.restart.condition == .onFailure {
        spec.task.restart.isUnstated = old?.task.restart.isUnstated == true
      }
      return
    }
    spec.follow(ComposeLifeCycle(wire: declared.lifeCycle))
    spec.task.restart.isUnstated = !declared.lifeCycle.statesRestart
    try spec.validate()
  }

  /// The spec that the service has from its last deploy, even if it is down.
  private static func lastDeployed(_ spec: ServiceSpec, in view: StoreView) -> ServiceSpec? {
    if let stored = view.service(named: spec.name)?.spec, !stored.isOnlyForRuns { return stored }
    return view.downSpecs(ofStack: spec.stack).first { $0.name == spec.name }
  }

  private func adapt(
    _ spec: inout ServiceSpec, replacing old: ServiceSpec?, in view: StoreView
  ) throws(WarrenError) -> [Finding] {
    let name = spec.name
    guard let declared = wire.services.first(where: { $0.spec.name == name }) else { return [] }
    var findings: [Finding] = []
    func warn(_ kind: Finding.Kind, _ text: String) {
      findings.append(Finding(kind, ObjectName(.service, name), text: text))
    }
    if let image = builtImage(of: declared, in: view) {
      try ServiceSpec.checkImage(image)
      spec.task.container.image = image
      spec.task.container.options.pullPolicy = .never
    } else {
      if declared.buildRepository == spec.task.container.image, !wire.builds {
        let text = "service \(name) has build and no image; deploy with --build, or name an image"
        guard isDryRun else { throw WarrenError(.invalidArgument, text) }
        warn(.notBuilt, text)
      } else if !declared.buildRepository.isEmpty, !wire.builds, BuildName(old?.task.container.image ?? "") != nil {
        let text = "service \(name) has no build for \(spec.task.container.image), so that image is pulled"
        warn(.buildReplaced, "\(text); to build it, deploy with --build")
      }
      if isStack, !declared.statesPullPolicy { setPullPolicy(of: &spec.task.container, replacing: old?.task.container) }
    }
    if declared.anyGpuVendor { spec.task.container.chooseGPUVendor(among: view.nodes) }
    for (index, port) in spec.task.ports.enumerated() where isStack && port.isMesh {
      guard let node = view.nodes.keeper(of: port) else { continue }
      spec.task.ports[index].isMesh = false
      let text = "port \(port.displayText) of \(name) is taken by Warren itself on node \(node.id)"
      warn(.portTaken, "\(text); it is opened on the task's node only")
    }
    guard !isStack, declared.fromCompose, let old else { return findings }
    // An earlier release stored mounts without `createsSource`. If that is the only difference, keep the stored mount,
    // so that deploying the same file again restarts nothing.
    for (index, var mount) in spec.task.container.mounts.enumerated() {
      mount.createsSource = false
      if old.task.container.mounts.contains(mount) { spec.task.container.mounts[index] = mount }
    }
    if [old, spec].contains(where: { $0.labels[ServiceSpec.projectLabel] == nil }),
      old.task.meaning != spec.task.meaning
    {
      let text = "service \(old.name) exists and is replaced, whichever project it is from"
      warn(.overwritten, "\(text); 'warren stack deploy' keeps projects apart")
    }
    return findings
  }

  /// Refuses a new service if another stack already uses its `container_name`. Existing services are not checked.
  private static func requireFreeContainerName(for spec: ServiceSpec, in view: StoreView) throws(WarrenError) {
    guard let name = spec.containerName,
      let other = view.services.first(where: {
        !$0.deleting && $0.spec.stack != spec.stack && $0.spec.containerName == name
      })
    else { return }
    throw WarrenError(
      .alreadyExists,
      "the container_name \(name.quoted) of \(spec.name) is that of service \(other.spec.name); nothing was changed; "
        + "rename one, or leave it out")
  }

  /// The image that this or an earlier deploy built for the service, or for another service with the same image name.
  private func builtImage(of service: Warren_V1_ServiceChange, in view: StoreView) -> String? {
    let image = service.spec.task.container.image
    let builder = ([service] + wire.services).first {
      !$0.buildRepository.isEmpty && $0.spec.task.container.image == image
    }
    guard let builder else { return nil }
    if !builder.builtImage.isEmpty { return builder.builtImage }
    let earlier = view.service(named: builder.spec.name)?.spec.task.container.image
    return earlier.flatMap(BuildName.init)?.serves(image, in: builder.buildRepository) == true ? earlier : nil
  }

  /// Keeps the old pull policy, so that switching between `stack deploy` and `compose up` replaces no task.
  private func setPullPolicy(of container: inout ContainerSpec, replacing old: ContainerSpec?) {
    if wire.pullMissing { container.options.pullPolicy = .missing }
    guard let old, old.image == container.image, old.options.pullPolicy != .never,
      container.options.pullPolicy != .never
    else { return }
    container.options.pullPolicy = old.options.pullPolicy
  }

  /// Drops the declared resources that these tasks do not use. Otherwise a changed secret could start rollouts of
  /// services that are outside the deploy's scope.
  private func narrow(_ resources: inout DeclaredResources, to tasks: [TaskSpec]) {
    let networks = Set(tasks.flatMap(\.networks).map(\.name))
    let volumes = Set(scope.extraVolumes + tasks.flatMap(\.namedVolumes).map(\.source))
    let secrets = Set(tasks.flatMap(\.container.secretReferences).map(\.reference.name))
    let all = networks.union(volumes).union(secrets)
    resources.networks.removeAll { !networks.contains($0.name) }
    resources.volumes.removeAll { !volumes.contains($0.name) }
    resources.secrets.removeAll { !secrets.contains($0.secret.name) }
    resources.externals.removeAll { !all.contains($0.name) }
  }

  private static func lifeCycleChange(from old: TaskSpec, to spec: ServiceSpec) -> Finding? {
    let new = spec.task
    if old.followsCompose == new.followsCompose { return nil }
    func word(_ holds: Bool) -> String { holds ? "now" : "no longer" }
    var changes = ["files outside volumes \(word(new.followsCompose)) survive a restart"]
    if (old.restart.condition == .any) != (new.restart.condition == .any) {
      changes.append("it is \(word(new.restart.condition == .any)) restarted after exit status 0")
    }
    if old.container.allowNewPrivileges != new.container.allowNewPrivileges {
      changes.append("set-uid programs \(word(new.container.allowNewPrivileges)) gain privileges")
    }
    let cause =
      new.followsCompose
      ? "Swarm's life cycle to Compose's, because 'deploy' has no key other than 'resources'"
      : "Compose's life cycle to Swarm's, because 'deploy' has a key other than 'resources'"
    let text = "service \(spec.name) changes from \(cause): \(changes.joined(separator: ", "))"
    return Finding(.lifeCycleChanged, ObjectName(.service, spec.name), text: text)
  }
}

extension ServiceSpec {
  fileprivate var isOnlyForRuns: Bool { labels[Self.undeployedLabel] != nil }
}
