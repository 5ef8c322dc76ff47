package import ClusterModel
package import ClusterStore
import DataRules
package import ManagerCore
import Stacks

/// The steps of an update before its deploy: resolve the tags, pull, back up and rehearse. None changes the stack.
package struct UpdatePreparation: Sendable {
  /// A copy first recovers as from a crash, which may take longer than its health check allows.
  private static let unhealthyLimit = Duration.seconds(60)
  private static let defaultFreeze = Duration.seconds(5)

  private let context: OperationContext
  private let id: OperationID
  private let stack: String
  private let backups: BackupContext?

  package init(context: OperationContext, id: OperationID, stack: String, backups: BackupContext?) {
    self.context = context
    self.id = id
    self.stack = stack
    self.backups = backups
  }

  private var store: ClusterStore { context.store }
  private var update: StackUpdate { get throws { try store.view.findUpdate(id) } }
  private var copy: DrillCopy { DrillCopy(context: context, id: id) }

  /// Ends with the transaction that deploys, unless no tag has moved.
  func deployMovedTags() async throws {
    try await beginAttempt()
    if try update.changes.isEmpty { try await findMovedTags() }
    if try update.changes.isEmpty { return }
    let basis = store.view
    var dryRun = StoreTransaction(base: basis)
    try StackUpdates.deploy(try basis.findOperation(id.rawValue), now: store.now(), in: &dryRun)
    try await prepare(changing: basis, to: dryRun.view)
    try await context.update { transaction in
      try StackUpdates.requireUnchanged(stack, since: basis, in: &transaction)
      try StackUpdates.deploy(try transaction.view.findOperation(id.rawValue), now: store.now(), in: &transaction)
    }
  }

  /// - Parameter planned: the store after the dry run of a file's deploy.
  package func rehearseFile(changing basis: StoreView, to planned: StoreView) async throws {
    try await beginAttempt()
    var view = planned
    let changed = StackUpdates.changes(ofStack: stack, from: basis, to: view).map(\.service)
    let unresolved = changed.compactMap(view.service(named:)).filter {
      $0.imageDigest == nil && planned.imageRecord(of: $0) == nil && $0.spec.task.container.options.pullPolicy != .never
    }
    for (image, services) in Dictionary(grouping: unresolved, by: \.spec.task.container.image) {
      report("resolving \(image)")
      let outcome = await ImageChecker(context).outcome(of: image, usedBy: services, in: planned)
      if case .failed(let reason) = outcome { throw Self.refusal("\(image) could not be resolved", reason) }
      guard case .answered(let answer) = outcome else { continue }
      for var service in services {
        service.imageDigests[service.revision] = answer.digest
        view.set(service)
      }
    }
    let changes = StackUpdates.changes(ofStack: stack, from: basis, to: view)
    try await context.advance(id) { $0.update?.changes = changes }
    try await prepare(changing: basis, to: view)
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
      guard check.problem.isEmpty else { throw Self.refusal("\(check.image) could not be checked", check.problem) }
      guard check.state == .outdated else { continue }
      guard let obstacle = StackUpdates.obstacle(to: service) else {
        changes.append(StackUpdate.Change(check))
        continue
      }
      let text = "\(check.service) keeps its outdated image, because \(obstacle)"
      findings.append(Finding(.kept, ObjectName(.service, check.service), text: text))
    }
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

  private func prepare(changing basis: StoreView, to view: StoreView) async throws {
    let isRemoval = ImageChecks.services(ofStack: stack, in: basis).contains { view.service($0.id)?.deleting != false }
    if try isRemoval || !update.changes.isEmpty {
      // Planned first, so that a stack that cannot be rehearsed is refused at once.
      let plan = try await orSuggestingNoRehearsal {
        try update.rehearses ? DrillPlan(rehearsing: stack, as: Drill.stack(of: id), in: view) : nil
      }
      try await pull(for: plan, in: view)
      try await backUp()
      if let plan { try await rehearse(plan) }
    }
    try await context.update { transaction in
      try StackUpdates.requireUnchanged(stack, since: basis, in: &transaction)
      let current = try DeployHistory.recordCurrentState(ofStack: stack, in: &transaction)
      try transaction.advance(id) { $0.update?.previousDeploy = current }
    }
  }

  /// Pulls by digest. The nodes' tags keep the old image until the update has succeeded.
  private func pull(for plan: DrillPlan?, in view: StoreView) async throws {
    var nodes: [String: Set<NodeID>] = [:]
    for change in try update.changes where !["", change.oldDigest].contains(change.newDigest) {
      let service = try view.findService(change.service)
      let ofCopy = plan?.services.filter { $0.original.id == service.id }.map(\.node) ?? []
      let reference = service.spec.task.container.image(pinnedTo: change.newDigest)
      nodes[reference, default: []].formUnion(view.wantedTasks(of: service).compactMap(\.nodeID) + ofCopy)
    }
    for (reference, nodes) in nodes.sorted(on: \.key) {
      for node in nodes.sorted() where store.view.isReady(node) { try await pull(reference, on: node) }
    }
  }

  /// A lost session is worth another attempt. Any other failure, such as a registry that is down, ends the update.
  private func pull(_ reference: String, on node: NodeID) async throws {
    try await context.awaitReturn(of: node, for: id)
    let step = "pulling \(reference.prefix { $0 != "@" }) on node \(node)"
    let login = try context.sealer.login(for: reference, in: store.view)
    do {
      let operations = try context.operations(on: node, needing: .resilience)
      for try await progress in try await operations.pullImage(reference, login: login) {
        context.activity.report(CopyProgress(step, done: progress.doneBytes, of: progress.totalBytes), of: id)
      }
    } catch let error as WarrenError where context.nodes.isConnected(node) {
      throw Self.refusal("\(step) failed", error.message)
    }
  }

  /// One whole backup is enough, so the destinations are tried in turn.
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
      guard try await run.perform(backups, report: { _ in }) else { continue }
      let times = items.compactMap { store.view.backupRecord($0.volume.id.rawValue, at: destination.id).succeededAt }
      let unsaved = coverage.entries.filter { $0.isIn(stack: stack) && $0.exclusion != nil }.map(\.item.volume)
      return try await context.advance(id) {
        $0.update?.backupDestination = destination.name
        $0.update?.backupTime = (times + [store.now()]).max()
        $0.findings += unsaved.map { $0.finding(.drillSkipped, "the backup does not cover \($0.backupName)") }
      }
    }
    throw Self.refusal("the backup to \(destinations.map(\.name).abridgedList) failed", "see: warren backup list")
  }

  private func rehearse(_ plan: DrillPlan) async throws {
    try await orSuggestingNoRehearsal {
      try await copy.requireMemory(for: plan)
      try await cloneData(for: plan)
    }
    do {
      try await copy.start(plan, unhealthyLimit: Self.unhealthyLimit)
      let findings = try await copy.check(plan)
      try await context.advance(id) { $0.findings += findings + plan.skipped }
    } catch let failure as ContainerFailure {
      if let lost = plan.services.first(where: { !store.view.isReady($0.node) }) {
        throw Self.refusal("node \(lost.node) went down during the rehearsal", "try again when it is back")
      }
      guard failure.hasStarted else { throw Self.refusal("the copy of \(failure.summary)", try skipAdvice) }
      try await context.advance(id) {
        $0.update?.fault = failure.summary
        $0.update?.lastLines = failure.lastLines
      }
      let shared = store.view.stack(stack)?.borrowed.filter { $0.kind == .network }.map(\.name) ?? []
      let hint = shared.isEmpty ? "" : "; a copy reaches no other stack in \(shared.abridgedList); \(try skipAdvice)"
      throw WarrenError(.failedPrecondition, "in the rehearsal, \(failure.summary); \(Self.unchanged)\(hint)")
    }
    try await copy.remove()
  }

  private func cloneData(for plan: DrillPlan) async throws {
    let volumes = plan.volumes.filter { $0.original != nil }
    try await context.advance(id) { $0.copies = volumes.compactMap(\.record.location) }
    let maxFreeze = store.view.backupDestinations.map(\.maxFreeze).max() ?? Self.defaultFreeze
    for case (let node?, let volumes) in Dictionary(grouping: volumes, by: \.record.nodeID) {
      let clones = volumes.compactMap { volume in
        volume.original.map { DataClone(of: $0, as: VolumeCopy(volume.record), fileName: volume.fileName) }
      }
      report("copying the data on node \(node)")
      try await context.operations(on: node, needing: .resilience).cloneData(clones, maxFreeze: maxFreeze)
    }
  }

  private func orSuggestingNoRehearsal<Value>(_ body: () async throws -> Value) async throws -> Value {
    do { return try await body() } catch let error as WarrenError where error.code != .unavailable {
      throw Self.refusal(error.message, try skipAdvice)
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
