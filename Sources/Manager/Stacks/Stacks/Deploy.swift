package import ClusterModel
package import ClusterStore
package import DataRules
import Ingress
package import ManagerCore
import WarrenProto

/// Applies the declared services and resources to the store in one transaction, for `apply`, `stack deploy` and `stack
/// rollback`. It has no other side effects, so a dry run is the same code in a transaction that is not committed.
package struct Deploy: Sendable {
  package struct Context: Sendable {
    package let sealer: SecretSealer
    package let now: Timestamp
    let survey: DataSurvey
    let isDryRun: Bool

    package init(sealer: SecretSealer, now: Timestamp, survey: DataSurvey = DataSurvey(), isDryRun: Bool = false) {
      self.sealer = sealer
      self.survey = survey
      self.now = now
      self.isDryRun = isDryRun
    }
  }

  package struct Outcome: Sendable {
    /// The deployed services, in the order in which they were declared.
    package var services: [ServiceID] = []
    /// Findings about missing objects, and about all changes except those to the deployed services themselves.
    package var findings: [Finding] = []
    /// The operation that deletes pruned resources once no task uses them.
    package var operation: OperationID?
    package var paths: [ResolvedPath] = []

    package init() {}
  }

  struct Service {
    var spec: ServiceSpec
    /// The service version on which the change was based; 0 if there was no service of this name.
    var version: UInt64
    /// The id to use if the service has to be created.
    let newID: ServiceID
    var position = ""
    var relativeMounts: [RelativeMount] = []
    /// The service's networks, with the preferred gateway first; empty if the client did not say.
    var gatewayOrder: [String] = []
    var recreates = false
    var spreadsReplicas = false
    /// Whether the service gets new anonymous volumes if the deploy creates or replaces it.
    var renewsAnonymousVolumes = false
    var starts = true
    /// For a rollback: the digest that the service ran, if that is known.
    var digest: String?
  }

  var services: [Service] = []
  var resources = DeclaredResources()
  /// The names of the files' volumes that are directories of a node, also those outside the deploy's scope.
  var plainVolumes: [String] = []
  package internal(set) var stack: String?
  /// Whether the stack's undeclared services, networks, secrets and configs are deleted.
  var prunes = false
  /// The lower-case names of undeclared services of the stack that must be neither pruned nor reported as orphans.
  var ignoredServices: Set<String> = []
  /// The number of the deploy that a rollback returns to; nil for any other deploy.
  var restores: UInt64?
  /// Set to `rollback` only when returning to an older, working deploy, which is urgent and needs no migrations. Any
  /// other deploy waits for its jobs and follows its update strategy.
  var rolloutKind = Rollout.Kind.update
  /// Findings made before the deploy is applied, such as what a rollback leaves unchanged.
  package internal(set) var remarks: [Finding] = []
  /// The node that runs on the client's machine, if any.
  var localNode: NodeID?
  var intent: DeployIntent?
  /// Whether an administrator has sent the deploy. Only then is its source trusted.
  package var isByAdministrator = false
  /// Whether Warren itself undoes a failed deploy. Any other rollback holds the stack against `stack follow`.
  package var isAutomatic = false

  package var specs: [ServiceSpec] { services.map(\.spec) }

  /// Returns the deploy after `intent` has made its decisions. Apply it in the transaction that `view` came from.
  package func decided(in view: StoreView) throws -> Deploy {
    var deploy = self
    try intent?.decide(&deploy, in: view)
    return deploy
  }

  /// The paths to ask the nodes about before the deploy; nil if no survey is needed.
  package func pathsToSurvey(in view: StoreView) -> Set<String>? {
    let paths = DataSurvey.pathsToSurvey(for: specs, in: view)?.union(resources.volumes.compactMap(\.hostPath))
    // A first deploy of some services asks about Docker for the others too.
    return paths ?? (intent?.coversAllServices == false && dockerVolumesToSurvey(in: view) != nil ? [] : nil)
  }

  func dataPlan(in view: StoreView, _ context: Context) -> DataPlan {
    let worker = localNode.flatMap(view.node).flatMap { $0.isWorker ? $0.id : nil }
    var plan = DataPlan(survey: context.survey, localNode: worker, now: context.now)
    plan.spreadingServices = Set(services.filter(\.spreadsReplicas).map(\.spec.name))
    return plan
  }

  package func apply(to transaction: inout StoreTransaction, _ context: Context) throws -> Outcome {
    if let stack, let intent = intent?.wire, intent.follows {
      try StackSources.requireFollowed(stack, from: intent.source, in: transaction.view)
    }
    try requireNoUnfinishedTakeover(in: transaction.view)
    let leftInDocker = try checkDocker(in: transaction.view, context)
    var plan = dataPlan(in: transaction.view, context)
    plan.remakesPaths = restores == nil
    var deploy = self
    for (index, service) in services.enumerated() {
      guard let address = resources.hostAddress(for: service, in: transaction.view) else { continue }
      deploy.services[index].spec.task.bindPorts(to: address)
    }
    for index in services.indices where !transaction.view.storesLosslessFailover {
      deploy.services[index].spec = deploy.services[index].spec.withFormerStandbyDefault
    }
    var relative = RelativePaths(plan: plan)
    if services.contains(where: { !$0.relativeMounts.isEmpty }) {
      try relative.resolve(&deploy.services, in: &transaction)
    }
    deploy.resources.copies = relative.resolved.compactMap { transaction.view.volume($0.record)?.name }
    var outcome = try deploy.applyResolved(to: &transaction, plan, context)
    // Avoid duplicates: drop a mount's finding if a finding about its relative path reports the same thing.
    let told = Set(relative.findings.filter(\.isAboutData).map(\.object))
    outcome.findings.removeAll { [.dataKept, .dataNew].contains($0.kind) && told.contains($0.object) }
    let replaced = relative.findings.filter { $0.kind == .dataLeftBehind && !$0.path.isEmpty }
    outcome.findings.removeAll { said in
      replaced.contains { ($0.kind, $0.node, $0.path) == (said.kind, said.node, said.path) }
    }
    outcome.findings += relative.findings.distinct(by: \.self) + leftInDocker
    outcome.paths = relative.resolved
    if let intent = intent?.wire, intent.follows, !intent.mayLeaveData {
      try StackSources.requireSameData(of: outcome.services, in: transaction)
    }
    try intent?.finish(&outcome, in: &transaction, now: context.now)
    try intent?.record(self, in: &transaction)
    try Scripts.mark(inStack: stack, in: &transaction)
    if let stack, let files = intent?.wire.files {
      try ProjectFiles.label(outcome.services, with: files, in: &transaction)
      try ProjectFiles.keep(files, ofStack: stack, sealer: context.sealer, in: &transaction)
    }
    if let stack, let intent, isByAdministrator, intent.coversAllServices {
      try StackSources.record(intent.wire, ofStack: stack, on: localNode, in: &transaction)
    }
    if restores != nil, !isAutomatic { try StackSources.noteRollback(ofStack: stack, in: &transaction) }
    return outcome
  }

  private func applyResolved(
    to transaction: inout StoreTransaction, _ plan: DataPlan, _ context: Context
  ) throws -> Outcome {
    try IngressRules.checkDeploy(ofStack: stack, specs: specs, in: transaction.view)
    if let stack {
      try StackRecords.prepareDeploy(ofStack: stack, in: &transaction)
      if restores == nil { try StackRecords.reclaim(resources.ownNames, forStack: stack, in: &transaction) }
    }
    var outcome = Outcome()
    if let stack { outcome.findings = try resources.checkOwners(forStack: stack, in: transaction.view) }
    outcome.findings += try remarks + resources.apply(to: &transaction, context)
    let changedSecrets = outcome.findings.filter { $0.kind == .updated }.map(\.object)
    let undeclared = undeclaredServices(in: transaction.view)
    for service in undeclared { outcome.findings.append(try retire(service, in: &transaction)) }
    try DownServices.forget(ofStack: stack, in: &transaction) { [known = knownServices] in
      !known.contains($0.name.lowercased())
    }
    let before = transaction.view
    outcome.services = try services.map { try apply($0, to: &transaction, now: context.now) }
    for (declared, service) in zip(services, outcome.services.compactMap(transaction.view.service)) {
      if !service.control.isStopped { try PortLoans.requireReturned(to: service, in: transaction.view) }
      guard declared.renewsAnonymousVolumes, before.service(service.id)?.revision != service.revision else { continue }
      try VolumeRecords.renewAnonymousVolumes(of: service, disposal: .trash, in: &transaction)
    }
    for id in outcome.services where intent != nil {
      try PortNodes.assign(to: id, localNode: localNode, in: &transaction)
    }
    outcome.findings += try plan.apply(to: outcome.services, orphans: undeclared, in: &transaction)
    // In a rollback, warn about services that share data. The earlier deploy's record includes orphaned services that
    // were not pruned, and those may share data with the others by accident.
    for id in outcome.services where restores != nil {
      outcome.findings += plan.sharing(of: [id], in: transaction).filter { !outcome.findings.contains($0) }
    }
    for service in outcome.services.compactMap(transaction.view.service) {
      try StartGate.refuseStartCycle(of: service, in: transaction.view)
      try FixedAddressRules.check(of: service, in: transaction.view)
    }
    outcome.findings += try IngressRules.claimHosts(of: outcome.services, in: &transaction)
    for secret in changedSecrets { outcome.findings += try Self.rollOut(secret, in: &transaction, now: context.now) }
    outcome.findings += try ControlRules.restartDependants(among: outcome.services, since: before, in: &transaction)
    let pruned = prunes ? undeclared : []
    if let stack {
      if restores != nil {
        try DeployHistory.restoreImageDigests(of: outcome.services, inStack: stack, before: before, in: &transaction)
      }
      outcome.findings += try StackRecords.disown(resources.externals, fromStack: stack, in: &transaction)
      try DeployHistory.recordDeploy(
        ofStack: stack, services: outcome.services, pruned: pruned, restores: restores,
        commit: intent?.wire.commit ?? "", alsoChanging: servicesWithOtherFiles(in: before), in: &transaction)
    }
    for id in outcome.services {
      let isUpdated = rolloutKind == .update && before.service(id)?.revision != transaction.view.service(id)?.revision
      try AwaitedJobs.bindJobs(of: id, isUpdated: isUpdated, in: &transaction)
    }
    if prunes { try prune(after: pruned, in: &transaction, &outcome) }
    return outcome
  }

  /// The services whose mounted files change, which no spec shows. A follower recreates them, and returns to the
  /// earlier files when it finds that its deploy was rolled back.
  private func servicesWithOtherFiles(in view: StoreView) -> [String] {
    guard isAutomatic, let failed = stack.flatMap(view.stack).flatMap(view.currentDeploy), failed.number != restores
    else { return services.filter { $0.recreates && intent?.wire.follows == true }.map(\.spec.name) }
    return failed.changes.filter { $0.kind == .service }.map(\.name)
  }

  /// The lower-case names of the services that the files have.
  private var knownServices: Set<String> { ignoredServices.union(services.map { $0.spec.name.lowercased() }) }

  package func undeclaredServices(in view: StoreView) -> [ClusterService] {
    guard let stack else { return [] }
    let known = knownServices
    return view.services(ofStack: stack).filter { !$0.deleting && !known.contains($0.spec.name.lowercased()) }
  }

  private func retire(_ service: ClusterService, in transaction: inout StoreTransaction) throws -> Finding {
    let object = ObjectName(.service, service.spec.name)
    if !prunes { return Finding(.orphaned, object, text: "the file no longer has \(object)") }
    try UnconfirmedTasks.requireNone(toDelete: [service], in: transaction.view)
    var service = service
    service.deleting = true
    // Free the mesh ports now, since a declared service may publish one of them.
    service.spec.task.ports.removeAll(where: \.isMesh)
    try transaction.put(service)
    return Finding(.deleted, object)
  }

  private func apply(_ declared: Service, to transaction: inout StoreTransaction, now: Timestamp) throws -> ServiceID {
    let name = declared.spec.name
    guard let old = transaction.view.service(named: name) else {
      if declared.version != 0 {
        throw WarrenError(
          .conflict, "service \(name) was deleted by someone else; read again what there is, and repeat the change")
      }
      var created = try ServiceCreation.createService(id: declared.newID, spec: declared.spec, in: &transaction)
      if let digest = declared.digest { created.imageDigests[created.revision] = digest }
      if stack != nil, !declared.starts {
        created.waitsToStart = true
        created.request(.stop)
      }
      try transaction.put(created)
      return created.id
    }
    if declared.version == 0 {
      if old.deleting { throw old.nameIsTaken }
      throw WarrenError(.conflict, "service \(name) was created by someone else; read it, and repeat the change")
    }
    try Self.checkOwner(of: old.spec, declared.spec)
    let restoration = restores == nil ? nil : rolloutKind
    var update = ServiceUpdate(to: declared.spec, version: declared.version, restoration: restoration)
    update.restoredDigest = declared.digest
    var new = try update.apply(to: old, in: &transaction, now: now)
    // Resolving a relative path may have changed the stored template without creating a revision. Force a rollout in
    // that case, so that the deploy has a rollout to wait for.
    if new.revision == old.revision, old.spec.task != transaction.base.service(old.id)?.spec.task {
      new.update(to: new.spec.task, force: true, at: now)
      new.imageDigests[new.revision] = old.imageDigests[old.revision]
    }
    if stack != nil, restores == nil, !ignoredServices.contains(name.lowercased()) {
      new.takePulledImage(since: old, at: now)
      if declared.recreates, new.revision == old.revision {
        new.update(to: new.spec.task, force: true, at: now)
        new.imageDigests[new.revision] = old.imageDigests[old.revision]
      }
      if declared.starts {
        new.request(.start)
        try ControlRules.startEndedTasks(of: new, now: now, in: &transaction)
      }
    }
    // An unchanged service must still cause a conflict if it is modified concurrently, since the deploy relies on it.
    if new == old { try transaction.check(old) } else { try transaction.put(new) }
    if restores == nil { try AwaitedJobs.followUpdate(ofJob: old, to: new, in: &transaction) }
    return new.id
  }

  /// Throws if the existing service belongs to a different stack or Compose project than its replacement.
  static func checkOwner(of old: ServiceSpec, _ new: ServiceSpec) throws(WarrenError) {
    if old.stack != new.stack {
      throw WarrenError(
        .alreadyExists,
        "service \(old.name) exists and belongs to \(old.stack.map { "stack \($0)" } ?? "no stack"); "
          + "nothing was changed; delete it, or choose another name")
    }
    guard let project = old.labels[ServiceSpec.projectLabel], let other = new.labels[ServiceSpec.projectLabel],
      other != project
    else { return }
    throw WarrenError(
      .alreadyExists,
      "service \(old.name) belongs to project \(project), not to \(other); nothing was changed; "
        + "use 'warren stack deploy', which keeps projects apart")
  }

  /// Rolls a secret's new value out to the services that use it but are not part of the deploy, such as services of
  /// other stacks.
  private static func rollOut(
    _ name: ObjectName, in transaction: inout StoreTransaction, now: Timestamp
  ) throws -> [Finding] {
    guard let secret = transaction.view.secret(named: name) else { return [] }
    var done: Set<ServiceID> = []
    while case let rolled = try SecretRules.rollOut(secret.id, skipping: done, now: now, in: &transaction),
      !rolled.isEmpty
    {
      done.formUnion(rolled)
    }
    return done.compactMap { transaction.view.service($0)?.spec.name }.sorted().map {
      Finding(.updated, ObjectName(.service, $0), text: "service \($0) is updated, because it uses \(name)")
    }
  }

  /// Starts an operation that prunes networks and secrets later, since tasks still use them during this transaction.
  private func prune(
    after services: [ClusterService], in transaction: inout StoreTransaction, _ outcome: inout Outcome
  ) throws {
    guard let stack = stack.flatMap(transaction.view.stack) else { return }
    let declared = resources.ownNames.union(resources.externals.map(\.lowercased))
    let undeclared = stack.members.filter { $0.kind != .service && !declared.contains($0.lowercased) }
    let users = transaction.view.volumeUsers()
    let deleted = Set(services.map(\.spec.name))
    for member in undeclared where member.kind == .volume {
      guard let volume = transaction.view.volume(named: member.name), deleted.isSuperset(of: users[volume.id] ?? [])
      else { continue }
      outcome.findings.append(volume.keptFinding)
    }
    let pruned = undeclared.filter { $0.kind != .volume }
    if services.isEmpty, pruned.isEmpty { return }
    let operation = ClusterOperation(
      id: .random(), .pruneStack(services: services.map(\.id), resources: pruned), subject: stack.name)
    outcome.operation = try Operations.start(operation, in: &transaction)
    outcome.findings += pruned.map { Finding(.pruned, $0, text: "\($0) is deleted once no task uses it") }
  }
}
