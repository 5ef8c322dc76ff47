package import ClusterModel
import ClusterStore
package import ManagerCore
import Stacks

/// Starts an isolated copy of a stack, runs its checks, and removes it. Used to test backups and to rehearse updates.
package struct DrillCopy: Sendable {
  private static let verifyTimeout = Duration.seconds(3600)
  /// How long a failing verify command is retried, since a service without a health check may not be ready yet.
  private static let verifyGrace = Duration.seconds(60)
  /// How long the copy must keep running once it is up. One successful probe does not show that the data is usable.
  private static let settleTime = Duration.seconds(5)

  private let context: OperationContext
  private let id: OperationID

  package init(context: OperationContext, id: OperationID) {
    self.context = context
    self.id = id
  }

  private var store: ClusterStore { context.store }

  package func remove() async throws {
    guard let deletion = try await context.update({ try Drills.removeCopy(of: id, in: &$0) }) else { return }
    report("removing the copy")
    await context.wait(for: deletion)
    try Task.checkCancellation()
  }

  /// Waits for earlier drills and rehearsals to end, to save memory and disk. Then removes any leftovers of this one.
  func awaitTurn() async throws {
    _ = await store.until([.operation]) { view in
      let first = view.operations.filter(\.mayHaveDrillCopy).min {
        ($0.meta.createdAt, $0.subject) < ($1.meta.createdAt, $1.subject)
      }
      guard let first, first.id != id else { return true }
      report("waiting for another drill or rehearsal")
      return false
    }
    try await remove()
    try await context.collectGarbage(of: id)
  }

  func requireMemory(for plan: DrillPlan) async throws {
    for node in Set(plan.services.map(\.node)) {
      try await context.awaitReturn(of: node, for: id)
      try await requireMemory(for: plan.services.filter { $0.node == node }, on: node)
    }
  }

  /// Creates the copy of the stack, waits until it is up, and runs its checks. The copy's volumes must already be on
  /// their nodes.
  /// - Parameters:
  ///   - patience: how long a new task may be unhealthy or not yet listening; nil for no limit.
  ///   - ports: the ports on which each copy has to listen, keyed by the name of the original service.
  /// - Returns: the time that the copy needed to start, and a finding for each service.
  /// - Throws: `ContainerFailure`, or `resourceExhausted` if the copy fills a disk.
  func run(
    _ plan: DrillPlan, patience: Duration? = nil, ports: [String: Set<UInt16>] = [:]
  ) async throws -> (startTime: Duration, findings: [Finding]) {
    var watch = DeployVerdict.Watch()
    watch.patience = patience
    for service in plan.services where service.isServer {
      watch.servers[service.id] = ports[service.original.spec.name] ?? []
    }
    let nodes = Set(plan.services.map(\.node))
    return try await withCancellation(when: { try await fullDisk(on: nodes) }) { [watch] in
      let starting = Stopwatch(context.clock)
      try await context.update { transaction in
        try transaction.advance(id) { $0.copies = [] }
        try plan.create(sealer: context.sealer, in: &transaction)
      }
      try await requireUp(plan, watch)
      return (starting.elapsed, try await check(plan, watch))
    }
  }

  private func requireUp(_ plan: DrillPlan, _ watch: DeployVerdict.Watch) async throws {
    var loop = VerdictLoop(context: context, id: id, step: "starting the copy")
    loop.originals = plan.services.indexed(by: \.spec.name).mapValues(\.original.spec.name)
    let failure = try await loop.failure { view in (plan.services.map(\.id).compactMap(view.service), watch) }
    if let failure { throw failure }
  }

  /// Runs the verify commands, and makes sure that the copy stays up.
  private func check(_ plan: DrillPlan, _ watch: DeployVerdict.Watch) async throws -> [Finding] {
    let up = plan.services.map(task)
    let settling = Stopwatch(context.clock)
    for service in plan.services { try requireImageVolumes(service) }
    var findings: [Finding] = []
    for service in plan.services { findings.append(try await verify(service, ports: watch.servers[service.id] ?? [])) }
    try await context.clock.sleep(for: max(.zero, Self.settleTime - settling.elapsed))
    for (service, before) in zip(plan.services, up) { try requireUnchanged(service, since: before) }
    try await requireUp(plan, watch)
    return findings + missingMemoryLimits(plan)
  }

  /// Returns a finding for each node that can neither limit nor measure the memory of the copy.
  private func missingMemoryLimits(_ plan: DrillPlan) -> [Finding] {
    let unlimited = plan.services.filter {
      task(of: $0)?.status.warnings.contains(ResourceControl.memory.warning) == true
    }
    return unlimited.distinct(by: \.node).map {
      let text =
        "the copy had no memory limit on node \($0.node), which lacks the memory cgroup; run 'warren doctor' there"
      return Finding(.drillStarted, ObjectName(.service, $0.original.spec.name), text: text)
    }
  }

  /// Waits until one of the nodes runs out of disk space and suspends the stack's copy. Returns the error to report.
  private func fullDisk(on nodes: Set<NodeID>) async throws -> WarrenError {
    let full = try await withThrowingTaskGroup(of: NodeID.self) { group in
      for node in nodes { group.addTask { try await awaitFullDisk(on: node) } }
      defer { group.cancelAll() }
      return try await group.next()
    }
    return WarrenError(
      .resourceExhausted,
      "the copy was stopped, because the disk of node \(full ?? "") has run low; see: warren df")
  }

  private func awaitFullDisk(on node: NodeID) async throws -> NodeID {
    let stack = Drill.stack(of: id)
    // Retry forever. If the node stays unreachable, `DeployVerdict` reports that.
    while (try? await context.operations(on: node).guardReserve(from: stack)) == nil {
      try await context.clock.sleep(for: .seconds(1))
    }
    return node
  }

  private func report(_ step: String) { context.activity.report(CopyProgress(step), of: id) }

  /// Throws if the node lacks memory, assuming that each copy needs as much as its original uses now.
  private func requireMemory(for services: [DrillPlan.Service], on node: NodeID) async throws {
    let usage = try await context.operations(on: node).usage()
    guard let machine = usage.first(where: { $0.owner == nil }) else { return }
    let needed = services.reduce(Int64(0)) { sum, service in
      let used = usage.filter { $0.owner?.service == service.original.spec.name }.map(\.memoryBytes).max() ?? 0
      return sum + max(used, service.spec.task.reservations.memoryBytes)
    }
    let spare = machine.memoryLimitBytes - machine.memoryBytes - min(machine.memoryLimitBytes / 10, 512 << 20)
    if needed <= spare { return }
    throw WarrenError(
      .resourceExhausted,
      "the copy of the stack needs \(ByteCount.text(needed)) of memory on node \(node), which can spare "
        + "\(ByteCount.text(max(spare, 0))); try again when the node is less busy")
  }

  func hasCheck(_ service: DrillPlan.Service) -> Bool {
    task(of: service)?.readinessCheck != nil || !service.verifyCommands.isEmpty
  }

  /// Throws if the new image lacks a `VOLUME` that the old image had. The test copy of the service would then start
  /// without the existing data, and its checks would prove nothing.
  private func requireImageVolumes(_ service: DrillPlan.Service) throws {
    guard let task = task(of: service) else { return }
    let name = service.original.spec.name
    guard let lost = service.imageVolumes.first(where: { !task.status.anonymousVolumes.contains($0) }) else { return }
    throw ContainerFailure(of: name, "\(name) did not get its data, because the new image has no VOLUME \(lost)")
  }

  private func requireUnchanged(_ service: DrillPlan.Service, since before: ClusterTask?) throws {
    guard let before, before.status.state == .running else { return }
    let now = task(of: service)
    let isSame = now?.id == before.id && now?.status.attempt == before.status.attempt
    if isSame, now?.status.isUp == true || now?.status.state == .complete { return }
    let reason = now?.status.lastExit.map { "exited with \($0.code)" } ?? "became unhealthy"
    let name = service.original.spec.name
    throw ContainerFailure(of: name, "\(name) started, and then \(reason)", output: now?.lastLines ?? [])
  }

  private func verify(_ service: DrillPlan.Service, ports: Set<UInt16>) async throws -> Finding {
    let name = service.original.spec.name
    report("verifying \(name)")
    let hasHealthCheck = task(of: service)?.readinessCheck != nil
    for command in service.verifyCommands {
      let stopwatch = Stopwatch(context.clock)
      while let failure = try await failure(of: command, in: service) {
        guard !hasHealthCheck, stopwatch.elapsed < Self.verifyGrace else { throw failure }
        try await context.clock.sleep(for: .seconds(2))
      }
    }
    let passed = (hasHealthCheck ? ["health check"] : []) + (service.verifyCommands.isEmpty ? [] : ["verify command"])
    let caveats = service.caveats + (passed.isEmpty ? ["it has no health check and no verify command"] : [])
    let started = ports.isEmpty || hasHealthCheck ? "has started" : "has started and opened its ports"
    let object = ObjectName(.service, name)
    if task(of: service)?.status.state == .complete {
      return Finding(.drillStarted, object, text: "\(name) has completed")
    }
    guard caveats.isEmpty else {
      return Finding(.drillStarted, object, text: "\(name) \(started), but \(caveats.joined(separator: ", and "))")
    }
    return Finding(.drillHealthy, object, text: "\(name) has passed its \(passed.joined(separator: " and its "))")
  }

  /// - Returns: nil if the command exits with 0.
  private func failure(of command: [String], in service: DrillPlan.Service) async throws -> ContainerFailure? {
    let name = service.original.spec.name
    let subject = "the verify command of \(name)"
    guard let task = task(of: service), task.status.state == .running else {
      return ContainerFailure(of: name, "\(subject) found it not running")
    }
    let node = try context.operations(on: service.node)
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
            return ContainerFailure(of: name, "\(subject) exited with \(status)", output: lines.map(String.init))
          }
        }
        return ContainerFailure(of: name, "\(subject) ended without a status")
      }
    } catch is DeadlineExceeded {
      return ContainerFailure(of: name, "\(subject) did not end within \(DurationText.format(Self.verifyTimeout))")
    } catch let error as WarrenError where error.code != .unavailable {
      return ContainerFailure(of: name, "\(subject) could not run", output: [error.message])
    }
  }

  private func task(of service: DrillPlan.Service) -> ClusterTask? {
    store.view.service(named: service.spec.name).flatMap { store.view.wantedTasks(of: $0).first }
  }
}
