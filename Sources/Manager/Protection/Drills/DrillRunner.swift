package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore
import Stacks

/// Carries out a stored drill: restore into scratch volumes, start the copy, run the user's checks.
///
/// An interrupted attempt is removed and begun again. `removeCopy` ends every drill, whatever its result.
package struct DrillRunner: Sendable {
  private static let startTimeout = Duration.seconds(15 * 60)
  private static let verifyTimeout = Duration.seconds(3600)
  /// A service without a health check may need this long before it answers the user's check.
  private static let verifyGrace = Duration.seconds(60)
  /// For how long the copy has to keep running once it is up. A first good probe says little about the data.
  private static let settleTime = Duration.seconds(5)

  private let context: OperationContext
  private let id: OperationID

  package init(context: OperationContext, id: OperationID) {
    self.context = context
    self.id = id
  }

  private var store: ClusterStore { context.store }

  package func run(_ drill: Drill, of stack: String, sources: RestoreSources) async throws {
    await awaitEarlierDrills()
    try await removeCopy()
    try await context.collectGarbage(of: id)
    report("reading the snapshots")
    var request = RestoreRequest(.stack, name: stack)
    request.destination = drill.destination
    let listing = try await sources.list(for: request, in: store.view)
    let destination = try store.view.findBackupDestination(drill.destination)
    let plan = try DrillPlan(of: stack, as: Drill.stack(of: id), from: destination, listing, in: store.view)
    for node in Set(plan.services.map(\.node)) {
      try await context.awaitReturn(of: node, for: id)
      try await requireMemory(for: plan.services.filter { $0.node == node }, on: node)
    }
    var result = drill
    let restoring = Stopwatch(context.clock)
    try await restore(plan, from: listing, with: try sources.access(destination))
    result.restoreTime = restoring.elapsed
    let starting = Stopwatch(context.clock)
    let services = try await context.update { transaction in
      try transaction.advance(id) { $0.copies = [] }
      return try plan.create(in: &transaction)
    }
    try await awaitStart(of: services, plan)
    result.startTime = starting.elapsed
    let up = plan.services.map(task)
    let settling = Stopwatch(context.clock)
    var findings: [Finding] = []
    for service in plan.services { findings.append(try await verify(service)) }
    try await context.clock.sleep(for: max(.zero, Self.settleTime - settling.elapsed))
    for (service, before) in zip(plan.services, up) { try requireUnchanged(service, since: before) }
    findings += plan.untested(after: plan.services.filter(hasCheck))
    try await context.advance(id) {
      $0.work = .drill(result, .cleaningUp)
      $0.findings += findings
    }
  }

  package func removeCopy() async throws {
    guard let deletion = try await context.update({ try Drills.removeCopy(of: id, in: &$0) }) else { return }
    report("removing the copy")
    await context.wait(for: deletion)
    try Task.checkCancellation()
  }

  private func report(_ step: String) { context.activity.report(CopyProgress(step), of: id) }

  /// One at a time, because each takes memory and room.
  private func awaitEarlierDrills() async {
    report("waiting for another drill")
    _ = await store.until([.operation]) { view in
      let drills = view.operations.filter { $0.kind == .drill && !$0.isFinished }
      return drills.min { ($0.meta.createdAt, $0.subject) < ($1.meta.createdAt, $1.subject) }.map { $0.id == id }
        ?? true
    }
  }

  /// The copy of a service is taken to need as much as the service uses now.
  private func requireMemory(for services: [DrillPlan.Service], on node: NodeID) async throws {
    let usage = try await operations(on: node).usage()
    guard let machine = usage.first(where: { $0.owner == nil }) else { return }
    let needed = services.reduce(Int64(0)) { sum, service in
      let used = usage.filter { $0.owner?.service == service.original.spec.name }.map(\.memoryBytes).max() ?? 0
      return sum + max(used, service.spec.task.reservations.memoryBytes)
    }
    let spare = machine.memoryLimitBytes - machine.memoryBytes - min(machine.memoryLimitBytes / 10, 512 << 20)
    if needed <= spare { return }
    throw WarrenError(
      .resourceExhausted,
      "the drill did not begin; it needs \(ByteCount.text(needed)) of memory on node \(node), which can spare "
        + "\(ByteCount.text(max(spare, 0))); try again when the node is less busy")
  }

  private func restore(
    _ plan: DrillPlan, from listing: RestoreSources.Listing, with access: BackupAccess
  ) async throws {
    let attempts = try store.view.findOperation(id.rawValue).attempts
    guard attempts < VolumeMover.mostAttempts else {
      throw WarrenError(
        .deadlineExceeded, "the drill was interrupted \(attempts) times; check its nodes, then try again")
    }
    let restored = plan.volumes.compactMap { volume in
      volume.snapshot.map {
        volume.record.finding(.created, "\(volume.source) as of \($0.timeText) (snapshot \($0.shortID))")
      }
    }
    try await context.advance(id) { operation in
      operation.step = .copying
      operation.attempts += 1
      operation.copies = plan.volumes.filter { $0.snapshot != nil }.compactMap(\.record.location)
      operation.findings = restored + plan.skipped
    }
    for volume in plan.volumes {
      guard let snapshot = volume.snapshot, let node = volume.record.nodeID else { continue }
      var fetch = SnapshotFetch(snapshot, from: access, into: VolumeCopy(volume.record))
      fetch.fileName = volume.fileName
      fetch.isScratch = true
      try await context.fetch(fetch, of: volume.source, to: node, from: listing, for: id) {
        "run 'warren backup repair \($0.name)'"
      }
    }
  }

  private func awaitStart(of services: [ServiceID], _ plan: DrillPlan) async throws {
    let since = store.now()
    let stopwatch = Stopwatch(context.clock)
    while true {
      let verdict = DeployVerdict(of: services, in: store.view, since: since, now: store.now(), waitsForNodes: false)
      if let failure = verdict.failures.first { throw Self.error(failure, plan) }
      guard let waiting = verdict.waiting.first else { return }
      if stopwatch.elapsed > Self.startTimeout { throw Self.error(waiting, plan) }
      let reason = stopwatch.elapsed > .seconds(15) ? "; \(Self.error(waiting, plan).message.prefix(200))" : ""
      report("starting the copy\(reason)")
      try await context.pause()
    }
  }

  /// Without the verdict's advice, which is about a service that is gone by the time it is read.
  private static func error(_ problem: DeployVerdict.Problem, _ plan: DrillPlan) -> WarrenError {
    let name = plan.services.first { $0.spec.name == problem.name.prefix { $0 != "." } }?.original.spec.name
    let reason = problem.message.split(separator: "; ").prefix(2).joined(separator: "; ")
    let output = problem.lastLines.isEmpty ? "" : "; its last lines: \(problem.lastLines.joined(separator: " | "))"
    return WarrenError(.failedPrecondition, "on the restored data, \(name ?? problem.name) \(reason)\(output)")
  }

  private func hasCheck(_ service: DrillPlan.Service) -> Bool {
    task(of: service)?.readinessCheck != nil || !service.verifyCommands.isEmpty
  }

  private func requireUnchanged(_ service: DrillPlan.Service, since before: ClusterTask?) throws {
    guard let before, before.status.state == .running else { return }
    let now = task(of: service)
    let isSame = now?.id == before.id && now?.status.attempt == before.status.attempt
    if isSame, now?.status.isUp == true || now?.status.state == .complete { return }
    let reason = now?.status.lastExit.map { "exited with \($0.code)" } ?? "became unhealthy"
    throw WarrenError(
      .failedPrecondition, "on the restored data, \(service.original.spec.name) started, and then \(reason)")
  }

  private func verify(_ service: DrillPlan.Service) async throws -> Finding {
    let name = service.original.spec.name
    report("verifying \(name)")
    let hasHealthCheck = task(of: service)?.readinessCheck != nil
    for command in service.verifyCommands {
      let stopwatch = Stopwatch(context.clock)
      while let failure = try await failure(of: command, in: service) {
        guard !hasHealthCheck, stopwatch.elapsed < Self.verifyGrace else {
          throw WarrenError(.failedPrecondition, "on the restored data, the verify command of \(name) \(failure)")
        }
        try await context.clock.sleep(for: .seconds(2))
      }
    }
    let passed = (hasHealthCheck ? ["health check"] : []) + (service.verifyCommands.isEmpty ? [] : ["verify command"])
    let caveats = service.caveats + (passed.isEmpty ? ["it has no health check and no verify command"] : [])
    let object = ObjectName(.service, name)
    if task(of: service)?.status.state == .complete {
      return Finding(.drillStarted, object, text: "\(name) has completed")
    }
    guard caveats.isEmpty else {
      return Finding(.drillStarted, object, text: "\(name) has started, but \(caveats.joined(separator: ", and "))")
    }
    return Finding(.drillHealthy, object, text: "\(name) has passed its \(passed.joined(separator: " and its "))")
  }

  /// - Returns: nil if the command exits with 0.
  private func failure(of command: [String], in service: DrillPlan.Service) async throws -> String? {
    guard let task = task(of: service), task.status.state == .running else { return "found it not running" }
    let node = try operations(on: service.node)
    do {
      return try await withDeadline(Self.verifyTimeout, clock: context.clock) {
        let (input, writer) = AsyncStream<ExecInput>.makeStream()
        writer.yield(.stdinClosed)
        defer { writer.finish() }
        var output: [UInt8] = []
        for try await event in try await node.exec(in: task.id, ExecCommand(arguments: command), input: input) {
          switch event {
          case .stdout(let bytes), .stderr(let bytes): output = (output + bytes).suffix(400)
          case .exit(0): return nil
          case .exit(let status):
            let lines = String(decoding: output, as: UTF8.self).split(whereSeparator: \.isNewline)
            return (["exited with \(status)"] + lines).joined(separator: ": ")
          }
        }
        return "ended without a status"
      }
    } catch is DeadlineExceeded {
      return "did not end within \(DurationText.format(Self.verifyTimeout))"
    } catch let error as WarrenError where error.code != .unavailable {
      return "could not run; \(error.message)"
    }
  }

  private func task(of service: DrillPlan.Service) -> ClusterTask? {
    store.view.service(named: service.spec.name).flatMap { store.view.wantedTasks(of: $0).first }
  }

  private func operations(on node: NodeID) throws(WarrenError) -> any NodeOperations {
    guard store.view.featureLevel(of: node) >= .verification else {
      throw WarrenError(.failedPrecondition, "node \(node) is too old for drills; upgrade Warren there")
    }
    if let operations = try? context.nodes.operations(on: node, for: "") as? any NodeOperations { return operations }
    throw WarrenError(.failedPrecondition, "node \(node) is not connected; try again when it is back")
  }
}
