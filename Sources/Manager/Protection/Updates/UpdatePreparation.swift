import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import OCI
import Stacks

/// Performs the steps before an update's deploy: resolving tags, pulling images, backing up, rehearsing, and copying
/// the data. None of them changes the stack.
struct UpdatePreparation: Sendable {
  let context: OperationContext
  let id: OperationID
  let stack: String
  let backups: BackupContext?
  /// The mounted files that the client changes after the rehearsal.
  var mountChanges: [MountChange] = []

  private var store: ClusterStore { context.store }
  private var update: StackUpdate { get throws { try store.view.findUpdate(id) } }
  private var copy: DrillCopy { DrillCopy(context: context, id: id) }

  func run() async throws {
    if try update.source == .tags { return try await deployMovedTags() }
    guard let plan = context.activity.takePlan(for: id) else {
      throw try await noteOutage(
        WarrenError(.failedPrecondition, "the rehearsal was interrupted, and the stack is unchanged; try again"))
    }
    var preparation = self
    preparation.mountChanges = plan.mountChanges
    try await preparation.rehearseFile(changing: plan.basis, to: plan.planned)
  }

  /// Prepares the update and commits its deploy. Does nothing if no image tag points to a new digest.
  private func deployMovedTags() async throws {
    try await beginAttempt()
    if try update.changes.isEmpty { try await findMovedTags() }
    if try update.changes.isEmpty { return }
    let basis = store.view
    try await prepare(changing: basis) {
      var dryRun = StoreTransaction(base: basis)
      try StackUpdates.deploy(try store.view.findOperation(id.rawValue), now: store.now(), in: &dryRun)
      return dryRun.view
    }
    try await context.update { transaction in
      try StackUpdates.requireUnchanged(stack, since: basis, in: &transaction)
      try StackUpdates.deploy(try transaction.view.findOperation(id.rawValue), now: store.now(), in: &transaction)
    }
  }

  /// - Parameter planned: the store after the dry run of a file's deploy.
  private func rehearseFile(changing basis: StoreView, to planned: StoreView) async throws {
    try await beginAttempt()
    var view = planned
    let changed = StackUpdates.changes(ofStack: stack, from: basis, to: view)
    do { try StackUpdates.requireCurrentNodes(for: changed, in: basis) } catch { throw try await noteOutage(error) }
    let unresolved = changed.map(\.service).compactMap(view.service(named:)).filter {
      $0.imageDigest == nil && planned.imageRecord(of: $0) == nil && $0.spec.task.container.options.pullPolicy != .never
    }
    for (image, services) in Dictionary(grouping: unresolved, by: \.spec.task.container.image) {
      report("resolving \(image)")
      let outcome = await ImageChecker(context).outcome(of: image, usedBy: services, in: planned)
      if case .failed(let reason) = outcome {
        throw try await noteOutage(Self.refusal("\(image) could not be resolved", reason))
      }
      guard case .answered(let answer) = outcome else { continue }
      for var service in services {
        service.imageDigests[service.revision] = answer.digest
        view.set(service)
      }
    }
    let changes = StackUpdates.changes(ofStack: stack, from: basis, to: view)
    try await context.advance(id) { $0.update?.changes = changes }
    try await prepare(changing: basis) { view }
  }

  private func beginAttempt() async throws {
    if try update.rehearses { try await copy.awaitTurn() }
    let attempts = try store.view.findOperation(id.rawValue).attempts
    guard attempts < VolumeMover.mostAttempts else {
      throw Self.refusal("it was interrupted \(attempts) times", "check the nodes, then try again")
    }
    try await context.advance(id) {
      $0.attempts += 1
      $0.findings.removeAll { $0.kind != .kept }
    }
  }

  private func findMovedTags() async throws {
    report("asking the registries")
    let results = await ImageChecker(context).check(try store.view.findServices(try update.services, ofStack: stack))
    try Task.checkCancellation()
    let checks = try await context.update { try ImageChecks.record(results, now: store.now(), in: &$0) }
    var changes: [StackUpdate.Change] = []
    var findings: [Finding] = []
    for (service, check) in zip(results.map(\.service), checks) {
      guard check.state == .outdated, check.problem.isEmpty else { continue }
      guard let obstacle = StackUpdates.obstacle(to: service, in: store.view) else {
        changes.append(StackUpdate.Change(check))
        continue
      }
      let text = "\(check.service) keeps its outdated image, because \(obstacle)"
      findings.append(Finding(.kept, ObjectName(.service, check.service), text: text))
    }
    findings += try keeping(unchecked: checks.filter { !$0.problem.isEmpty }, beside: changes)
    if changes.isEmpty, let kept = findings.first { throw Self.refusal(kept.text, "see: warren stack ps \(stack)") }
    for check in checks where changes.isEmpty && !check.note.isEmpty {
      let text = "the image of \(check.service) was not checked: \(check.note)"
      findings.append(Finding(.kept, ObjectName(.service, check.service), text: text))
    }
    try await context.advance(id) {
      $0.update?.changes = changes
      $0.findings = findings
    }
  }

  /// Reports the services whose images could not be checked, and which therefore keep them.
  /// - Throws: if nothing else is to be updated, or if a change may need a new image of one of them.
  private func keeping(unchecked: [ImageCheck], beside changes: [StackUpdate.Change]) throws -> [Finding] {
    func repository(_ image: String) -> String? { try? ImageReference(image).name }
    for check in unchecked {
      let what = "\(check.image) could not be checked"
      if changes.isEmpty { throw Self.refusal(what, check.problem) }
      // A migration, or another tag of the same program, belongs to the same release.
      let dependant = changes.first { change in
        repository(change.image) == repository(check.image)
          || store.view.service(named: change.service)?.spec.startsAfterCompletion.contains(check.service) == true
      }
      guard let dependant else { continue }
      throw Self.refusal(
        "\(what) (\(check.problem.withoutFullStop)), and \(dependant.service) may need its new image",
        "to update without it, run: warren stack update \(stack) \(changes.map(\.service).joined(separator: " "))")
    }
    return unchecked.map { check in
      let text = "\(check.service) keeps its image, because \(check.image) could not be checked: \(check.problem)"
      return Finding(.kept, ObjectName(.service, check.service), text: text)
    }
  }

  /// - Parameter planned: returns the store as it would be after the update. The result can change between calls,
  ///   because services that cannot be rehearsed are dropped from the update.
  private func prepare(changing basis: StoreView, to planned: () throws -> StoreView) async throws {
    let view = try planned()
    let isRemoval = ImageChecks.services(ofStack: stack, in: basis).contains { view.service($0.id)?.deleting != false }
    var checkpoint: DataCheckpoint?
    if try isRemoval || !update.changes.isEmpty {
      // Plan the rehearsal first, so that a change that cannot be rehearsed is refused at once.
      let plan = try await update.rehearses ? planRehearsal(of: planned, without: [:]) : nil
      try await pull(for: plan, in: view)
      try await backUp()
      let ports = try await noteLivePorts(changing: basis, to: view)
      if let plan { try await rehearse(plan, changing: basis, to: planned, ports: ports) }
      checkpoint = try await takeCheckpoint(
        CheckpointPlan(
          ofStack: stack, without: try update.uncopied, in: store.view, planned: try update.source == .file ? view : nil
        ))
    }
    try await context.update { [checkpoint] transaction in
      try StackUpdates.requireUnchanged(stack, since: basis, in: &transaction)
      let current = try DeployHistory.recordCurrentState(ofStack: stack, in: &transaction)
      try transaction.advance(id) { $0.update?.previousDeploy = current }
      guard let checkpoint, current != 0 else { return }
      try DeployHistory.setCheckpoint(checkpoint, ofDeploy: current, ofStack: stack, in: &transaction)
      try transaction.advance(id) { $0.copies = [] }
    }
  }

  /// Plans the rehearsal. A service that cannot be rehearsed is dropped from the update, and keeps its old image.
  private func planRehearsal(
    of planned: () throws -> StoreView, without unfit: [String: String]
  ) async throws -> DrillPlan {
    let update = try update
    let plan = try DrillPlan(
      rehearsing: stack, as: Drill.stack(of: id), without: unfit, uncopied: update.uncopied,
      files: update.source == .file ? .deployed(mountChanges) : .live, in: try planned())
    try await orSuggestingNoRehearsal { try plan.requireCurrentNodes() }
    guard let blocked = update.changes.first(where: { plan.leftOut[$0.service] != nil }) else { return plan }
    let reason = "\(blocked.service) cannot be rehearsed, because \(plan.leftOut[blocked.service] ?? "")"
    if plan.awaitsNode.contains(blocked.service), update.source == .file {
      throw try await noteOutage(Self.refusal(reason, "try again when it is back"))
    }
    // Drop all services that share this image, because they are one program. Refuse the update if nothing would be
    // left, or if it comes from a Compose file, which cannot be deployed in part.
    let kept = update.changes.filter { $0.image == blocked.image }.map(\.service)
    if kept.count == update.changes.count || update.source == .file { throw Self.refusal(reason, try skipAdvice) }
    let advice = try skipAdvice
    try await context.advance(id) {
      $0.update?.changes.removeAll { kept.contains($0.service) }
      $0.findings += kept.map {
        Finding(.kept, ObjectName(.service, $0), text: "\($0) keeps its outdated image; \(reason); \(advice)")
      }
    }
    return try await planRehearsal(of: planned, without: unfit)
  }

  /// Records and returns the ports that each service listens on now. Skips services that change more than their image.
  private func noteLivePorts(changing basis: StoreView, to view: StoreView) async throws -> [String: Set<UInt16>] {
    var ports: [String: Set<UInt16>] = [:]
    for old in basis.services(ofStack: stack) {
      var new = view.service(old.id)?.spec.task
      new?.container.image = old.spec.task.container.image
      if new == old.spec.task { ports[old.spec.name] = await context.listeningPorts(of: old) }
    }
    var changes = try update.changes
    for index in changes.indices { changes[index].ports = ports[changes[index].service]?.sorted() ?? [] }
    try await context.advance(id) { [changes] in $0.update?.changes = changes }
    return ports
  }

  /// Pulls the new images by digest, so that the nodes' tags point to the old images until the update has succeeded.
  private func pull(for plan: DrillPlan?, in view: StoreView) async throws {
    var nodes: [String: Set<NodeID>] = [:]
    for change in try update.changes where !["", change.oldDigest].contains(change.newDigest) {
      let service = try view.findService(change.service)
      // A loaded image cannot be pulled from a registry. Nodes copy it from each other instead.
      if view.imageRecord(of: service) != nil { continue }
      let ofCopy = plan?.services.filter { $0.original.id == service.id }.map(\.node) ?? []
      let reference = service.spec.task.container.image(pinnedTo: change.newDigest)
      nodes[reference, default: []].formUnion(view.wantedTasks(of: service).compactMap(\.nodeID) + ofCopy)
    }
    for (reference, nodes) in nodes.sorted(on: \.key) {
      for node in nodes.sorted() where store.view.isReady(node) { try await pull(reference, on: node) }
    }
  }

  /// Pulls one image. A lost session is retried; any other failure, such as a registry outage, ends the update.
  private func pull(_ reference: String, on node: NodeID) async throws {
    try await context.awaitReturn(of: node, for: id)
    let step = "pulling \(reference.prefix { $0 != "@" }) on node \(node)"
    let login = try context.sealer.login(for: reference, in: store.view)
    do {
      let operations = try context.operations(on: node)
      for try await progress in try await operations.pullImage(reference, login: login) {
        context.activity.report(CopyProgress(step, done: progress.doneBytes, of: progress.totalBytes), of: id)
      }
    } catch let error as WarrenError where context.nodes.isConnected(node) {
      throw try await noteOutage(Self.refusal("\(step) failed", error.message))
    }
  }

  /// Backs up the stack, trying the destinations in turn until one backup is complete.
  private func backUp() async throws {
    let view = store.view
    let coverage = BackupCoverage(view)
    let destinations = view.backupDestinations.sorted(on: \.name).filter { destination in
      ["", stack].contains(destination.stack) && coverage.covered(by: destination).contains { $0.isIn(stack: stack) }
    }
    guard let backups, !destinations.isEmpty else { return }
    for destination in destinations {
      report("backing up to \(destination.name)")
      let items = try BackupRun.select(destination: destination.name, volume: "", stack: stack, in: view).flatMap(
        \.items)
      for node in Set(items.compactMap(\.volume.nodeID)) { try await context.awaitReturn(of: node, for: id) }
      let run = BackupRun(destination: destination, items: items, includesState: false)
      let failed = try await run.perform(backups, report: { _ in })
      // A library that is too large for its implicit backup must not hold up every update.
      let tolerated = items.filter { $0.isImplicit && failed.contains($0.volume.id.rawValue) }.map(\.volume)
      guard failed.count == tolerated.count else { continue }
      let times = items.compactMap { store.view.backupRecord($0.volume.id.rawValue, at: destination.id).succeededAt }
      let unsaved = coverage.entries.filter { $0.isIn(stack: stack) && $0.exclusion != nil }.map(\.item.volume)
      return try await context.advance(id) {
        $0.update?.backupDestination = destination.name
        $0.update?.backupTime = (times + [store.now()]).max()
        $0.findings += (unsaved + tolerated).map {
          $0.finding(.drillSkipped, "the backup does not cover \($0.backupName)")
        }
      }
    }
    let names = destinations.map(\.name).abridgedList
    throw try await noteOutage(Self.refusal("the backup to \(names) failed", "see: warren backup list"))
  }

  /// Records that the error says nothing about the change, and returns it.
  private func noteOutage(_ error: WarrenError) async throws -> WarrenError {
    try await context.advance(id) { $0.update?.hadOutage = true }
    return error
  }

  private func rehearse(
    _ first: DrillPlan, changing basis: StoreView, to planned: () throws -> StoreView, ports: [String: Set<UInt16>]
  ) async throws {
    let rehearsal = Rehearsal(context: context, id: id, ports: ports)
    var plan = first
    var unfit: [String: String] = [:]
    while true {
      // The changed file may be the first to leave a library out, and the copy of the unchanged stack must fit too.
      let uncopied = plan.volumes.filter(\.isOverlay).compactMap(\.original?.pathOrName)
      let control = try DrillPlan(
        rehearsing: stack, as: Drill.stack(of: id), without: unfit, uncopied: uncopied,
        files: try update.source == .file ? .deployed([]) : .live, in: basis)
      switch try await orSuggestingNoRehearsal({ try await rehearsal.run(plan, control: control) }) {
      case .passed(let startTime, let findings):
        return try await context.advance(id) {
          $0.update?.startTime = startTime
          $0.update?.lastLines = []
          $0.findings += findings
        }
      case .failed(let failure):
        try await context.advance(id) {
          $0.update?.fault = failure.summary
          $0.update?.lastLines = failure.lastLines
        }
        throw WarrenError(.failedPrecondition, "in the rehearsal, \(failure.explanation); \(Self.unchanged)")
      case .unfit(let failure):
        try await context.advance(id) { $0.update?.lastLines = failure.lastLines }
        unfit[failure.service] =
          "it fails in a copy also without the update (\(failure.summary)); a copy reaches no other stack or machine"
        plan = try await planRehearsal(of: planned, without: unfit)
      }
    }
  }

  /// Copies the stack's data, so that a rollback can restore it.
  private func takeCheckpoint(_ plan: CheckpointPlan) async throws -> DataCheckpoint? {
    let warnings = plan.warnings
    try await context.advance(id) { $0.findings += warnings }
    if plan.records.isEmpty { return nil }
    do {
      let time = store.now()
      let clones = plan.clones()
      let copies = try await context.clone(clones, for: id)
      for (clone, copy) in zip(clones, copies) {
        var trashed = clone.target
        trashed.deletedAt = time
        try await context.operations(on: copy.node).trashVolume(trashed)
      }
      return DataCheckpoint(at: time, copies: copies, uncovered: plan.uncovered.map(\.record.backupName))
    } catch let error as WarrenError where error.code != .unavailable {
      let reason = "no copy of the data can be kept for a rollback, because \(error.message)"
      let advice = UncopiedData.advice(after: error, in: try update, ofStack: stack, in: store.view)
      let general = "to update without that copy, name the data in 'x-warren: {no_copy: […]}' of its service"
      throw try await noteOutage(Self.refusal(reason, advice ?? general))
    }
  }

  private func orSuggestingNoRehearsal<Value>(_ body: () async throws -> Value) async throws -> Value {
    do { return try await body() } catch let error as WarrenError where error.code != .unavailable {
      let advice = try UncopiedData.advice(after: error, in: try update, ofStack: stack, in: store.view) ?? skipAdvice
      // The copy could not be set up: a node was away, or lacked room.
      throw try await noteOutage(Self.refusal(error.message, advice))
    }
  }

  private var skipAdvice: String {
    get throws {
      let update = try update
      if update.source == .file { return "to deploy without a rehearsal, leave --rehearse out" }
      let way =
        update.caller == UpdateSchedule.caller ? "set 'rehearse: false' in x-warren.update" : "add --no-rehearsal"
      return "to update without a rehearsal, \(way)"
    }
  }

  private func report(_ step: String) { context.activity.report(CopyProgress(step), of: id) }

  private static let unchanged = "the stack is unchanged"

  private static func refusal(_ what: String, _ advice: String) -> WarrenError {
    WarrenError(.failedPrecondition, "\(what); \(unchanged); \(advice)")
  }
}
