import ClusterModel
import Logging
import VolumeStorage

/// The primary's side of replication: it sends copies on their schedule and on request, and records the results.
actor ReplicaFeeder {
  typealias MakeSender = @Sendable (StandbyPlan, @escaping FetchReport) -> ReplicaSender

  private struct Group {
    var plan: StandbyPlan
    var status: ReplicaStatus
    var schedule = ReplicationSchedule()
    /// Whether the last transfer read the live data rather than a point-in-time copy. The final transfer uses the same
    /// source, because then the fewest files need comparing.
    var wasSentLive = false
    var verification: VerificationLog
    /// The size of the data at the last copy; nil until this daemon has made one.
    var sizeBytes: Int64?
    var hasLocalCopy = false
    /// The last report of the standby server's node; nil while it is silent.
    var standby: StandbyReport?
    var writers = WriterWatch()
    /// The last result of `writers`.
    var health = WriterHealth.starting
  }

  /// How long a sync request is retried. The standby plan may not have reached both nodes, or their tunnel is not up.
  private static let requestWait = Duration.seconds(10)
  private static let pollInterval = Duration.milliseconds(200)
  private static let mostLivePasses = 4
  /// How long containers may be frozen for the final copy. The limit is generous, since they have usually stopped.
  private static let finalFreeze = Duration.seconds(600)
  private static let shutdownLimit = Duration.seconds(180)
  /// How many bytes of unchanged files are verified with each scheduled transfer, and with each requested transfer.
  private static let idleSliceBytes: Int64 = 256 << 20
  private static let requestedSliceBytes: Int64 = 8 << 30
  private static let mostRepairs = 2

  private let source: any ReplicaSource
  private let store: ReplicaStore
  private let listTasks: ReplicationReconciler.ListTasks
  private let makeSender: MakeSender
  private let logger: Logger
  private let jobs = GroupJobs()
  private var groups: [String: Group] = [:]

  init(
    source: any ReplicaSource, store: ReplicaStore, logger: Logger,
    listTasks: @escaping ReplicationReconciler.ListTasks, makeSender: @escaping MakeSender
  ) {
    self.source = source
    self.store = store
    self.listTasks = listTasks
    self.makeSender = makeSender
    self.logger = logger
  }

  var statuses: [ReplicaStatus] {
    groups.values.map { group in
      var status = group.status
      status.verification = group.verification.result
      return status
    }
  }

  private var scheduled: [Group] {
    groups.values.filter { !$0.plan.isTemporary && !$0.plan.isPromoting && $0.plan.standbyNode != nil }
  }

  /// Adds, updates and removes standby groups to match `plans`, which are the plans with this node as the primary.
  func follow(_ plans: [String: StandbyPlan]) {
    for (id, group) in groups where plans[id]?.continues(group.plan) != true {
      jobs.preempt(id)
      groups[id] = nil
    }
    for (id, plan) in plans {
      var group =
        groups[id]
        ?? Group(
          plan: plan, status: ReplicaStatus(group: id),
          verification: store.verificationLog(of: id, subject: plan.replicaName))
      // A running rsync keeps the bandwidth limit that it was started with, so a new limit needs a new transfer.
      if plan.policy.bandwidth != group.plan.policy.bandwidth { jobs.preempt(id) }
      if plan.needsCopy(after: group.plan) { group.schedule = ReplicationSchedule() }
      group.plan = plan
      groups[id] = group
    }
    source.keepStandbyCopies(of: Set(plans.values.filter { !$0.isTemporary }.flatMap(\.dataIDs)))
  }

  /// Holds the copies back while a standby server streams, and sends one as soon as it needs a base.
  func note(_ report: StandbyReport?, of id: String) {
    guard var group = groups[id] else { return }
    let old = exchange(&group.standby, with: report)
    if report?.takesCopies == false {
      group.status = ReplicaStatus(group: id)
      group.status.unwritableDataIDs = groups[id]?.status.unwritableDataIDs ?? []
      group.schedule = ReplicationSchedule()
    } else if report?.wantsBase == true, old?.wantsBase == false, group.status.problem.isEmpty, !jobs.isBusy(id) {
      group.schedule = ReplicationSchedule()
    }
    groups[id] = group
  }

  func health(of id: String) -> WriterHealth { groups[id]?.health ?? .starting }

  /// Sends the most overdue copy, if any is due.
  func sendDueCopy() async {
    let waiting = scheduled.filter { !jobs.isBusy($0.plan.id) && $0.standby?.takesCopies != false }
    guard let group = waiting.min(by: { $0.schedule.due < $1.schedule.due }),
      group.schedule.due <= NodeTime.now.uptime
    else { return }
    let plan = group.plan
    groups[plan.id]?.verification.beginPassIfDue(now: .now)
    let options = ReplicaSender.Options(slice: slice(of: plan, bytes: Self.idleSliceBytes), isIdle: true)
    // `send` records a failure in the group's status.
    _ = try? await jobs.run(plan.id, isPreemptible: true) {
      try await self.send(plan, .copy(maxFreeze: plan.policy.maxFreeze), options) { _, _ in }
    }
  }

  /// Notices a failure between two copies. By the next copy, the operator may have stopped the writer.
  func watchWriters() async {
    if groups.isEmpty { return }
    let tasks = await listTasks()
    for group in scheduled { _ = writers(of: group.plan, among: tasks) }
  }

  private func writers(of plan: StandbyPlan, among tasks: [ClusterTask]) -> WriterHealth {
    let health = groups[plan.id]?.writers.look(at: plan, among: tasks, now: NodeTime.now.date) ?? .starting
    groups[plan.id]?.health = health
    return health
  }

  /// Records which data is on a file system that no longer accepts writes, so that the leader can fail it over.
  func checkDisks() async {
    for plan in groups.values.map(\.plan) where !plan.isTemporary {
      var unwritable: Set<String> = []
      for volume in plan.volumes where volume.shared == nil {
        if await store.copies.isUnwritable(volume.dataID, hostPath: volume.hostPath) {
          unwritable.insert(volume.dataID)
        }
      }
      groups[plan.id]?.status.unwritableDataIDs = unwritable
    }
  }

  /// Removes local point-in-time copies if writing `extraBytes` would leave too little disk space for the services.
  func giveWay(toBytes extraBytes: Int64) async {
    for group in scheduled where group.hasLocalCopy {
      guard store.isShort(withCopyOf: group.sizeBytes ?? 0, extraBytes: extraBytes) else { continue }
      let plan = group.plan
      groups[plan.id]?.hasLocalCopy = false
      try? await jobs.run(plan.id, isPreemptible: false) { [store] in
        try await store.copies.removeIdle(of: plan.dataIDs)
      }
      if group.standby?.takesCopies == false { continue }
      let problem = WarrenError(.resourceExhausted, "its node's disk is nearly full, so the local copy was removed")
      note(.failed, problem: problem, of: plan, start: NodeTime.now.uptime)
    }
  }

  /// Sends the latest data to the standbys at shutdown, after the containers stop, so that a failover loses nothing.
  /// - Parameter afterCopy: called for each plan whose copy has succeeded.
  func sendLastCopies(afterCopy: @escaping @Sendable (StandbyPlan) async throws -> Void) async {
    await withDiscardingTaskGroup { tasks in
      for plan in scheduled.map(\.plan) { tasks.addTask { await self.sendLastCopy(plan, afterCopy) } }
    }
  }

  private func sendLastCopy(_ plan: StandbyPlan, _ afterCopy: @escaping @Sendable (StandbyPlan) async throws -> Void)
    async
  {
    do {
      // Send from a point-in-time copy, which is consistent even if a container failed to stop.
      try await withDeadline(Self.shutdownLimit) {
        _ = try await self.jobs.run(plan.id, isPreemptible: false) {
          try await self.send(plan, .copy(maxFreeze: Self.finalFreeze), .init(isAtShutdown: true)) { _, _ in }
        }
        try await afterCopy(plan)
      }
    } catch {
      logger.warning("replica.not-sent-at-shutdown", metadata: ["group": "\(plan.id)", "error": "\(error)"])
    }
  }

  func sync(_ request: ReplicaSync, report: @escaping FetchReport) async throws {
    let deadline = NodeTime.now.uptime + Self.requestWait
    while true {
      do {
        if request.verifies { return try await verify(request, report) }
        return try await jobs.run(request.group, isPreemptible: false) { try await self.perform(request, report) }
      } catch let error as WarrenError where error.code == .unavailable && NodeTime.now.uptime < deadline {
        try await Task.sleep(for: Self.pollInterval)
      }
    }
  }

  private func group(for request: ReplicaSync) throws -> Group {
    if let group = groups[request.group], group.plan.generation >= request.generation { return group }
    throw WarrenError(.unavailable, "the volume's node does not know this copy yet; try again")
  }

  /// Verifies the whole replica, one slice of its files at a time. Each slice is verified during a normal transfer, so
  /// the standby stays up to date meanwhile.
  private func verify(_ request: ReplicaSync, _ report: @escaping FetchReport) async throws {
    await record(in: try group(for: request).plan) { $0.beginPass(now: .now) }
    var repairs = 0
    while try group(for: request).verification.isPassing {
      do {
        try await jobs.run(request.group, isPreemptible: false) { try await self.sendSlice(request, report) }
        repairs = 0
      } catch is ReplicaCheck.Difference where repairs < Self.mostRepairs {
        repairs += 1
      }
    }
  }

  private func sendSlice(_ request: ReplicaSync, _ report: @escaping FetchReport) async throws {
    let plan = try group(for: request).plan
    let options = ReplicaSender.Options(slice: slice(of: plan, bytes: Self.requestedSliceBytes))
    guard try await send(plan, .copy(maxFreeze: plan.policy.maxFreeze), options, report).isStreamed else { return }
    throw WarrenError(
      .unimplemented,
      "the standby is a PostgreSQL server, whose files differ from the volume's by design, so they cannot be compared; "
        + "check the database with pg_amcheck")
  }

  /// The next slice of unchanged files to verify. Nil if no verification is due, or the data's size is not known yet.
  private func slice(of plan: StandbyPlan, bytes: Int64) -> Range<Double>? {
    guard let group = groups[plan.id], let size = group.sizeBytes else { return nil }
    return group.verification.slice(ofAbout: bytes, of: size, every: plan.policy.interval)
  }

  private func perform(_ request: ReplicaSync, _ report: @escaping FetchReport) async throws {
    let group = try group(for: request)
    let plan = group.plan
    guard request.isFinal else {
      if !plan.isTemporary, try await sendCopy(plan, isFinal: false, report) { return }
      return try await sendLive(plan, report)
    }
    try await source.withoutWriters(of: plan.volumes.map { CopiedData($0) }) {
      let prefersCopy = !plan.isTemporary && !group.wasSentLive
      if prefersCopy, try await sendCopy(plan, isFinal: true, report) { return }
      try await send(plan, .stopped, .init(isFinal: true), report)
    }
  }

  /// - Returns: false when no point-in-time copy could be made.
  private func sendCopy(_ plan: StandbyPlan, isFinal: Bool, _ report: @escaping FetchReport) async throws -> Bool {
    let method = ReplicaSender.Method.copy(maxFreeze: isFinal ? Self.finalFreeze : plan.policy.maxFreeze)
    do { try await send(plan, method, .init(isFinal: isFinal), report) } catch is ReplicaSender.CopyFailure {
      return false
    }
    return true
  }

  /// Sends the live data in repeated passes. Stops once a pass fails to halve the number of changed bytes.
  private func sendLive(_ plan: StandbyPlan, _ report: @escaping FetchReport) async throws {
    var last = Int64.max
    for _ in 0..<Self.mostLivePasses {
      guard let bytes = try await send(plan, .live, .init(), report).changedBytes, bytes > 1 << 20, bytes <= last / 2
      else { return }
      last = bytes
    }
  }

  @discardableResult
  private func send(
    _ plan: StandbyPlan, _ method: ReplicaSender.Method, _ options: ReplicaSender.Options,
    _ report: @escaping FetchReport
  ) async throws -> ReplicaSender.Outcome {
    let start = NodeTime.now.uptime
    defer { groups[plan.id]?.status.progress = nil }
    var sender = makeSender(plan) { done, total in
      await self.noteProgress(.init(doneBytes: done, totalBytes: total), of: plan.id, by: method)
      try await report(done, total)
    }
    sender.options = options
    sender.writers = { await self.writers(of: plan, among: await self.listTasks()) }
    do {
      let outcome = try await sender.send(method)
      if outcome.isStreamed {
        note(.unreachable, problem: nil, of: plan, start: start)
        return outcome
      }
      groups[plan.id]?.sizeBytes = outcome.sizeBytes
      if case .copy = method { groups[plan.id]?.hasLocalCopy = true }
      if !outcome.namesOnlyOnDisk.isEmpty { await record(in: plan) { $0.noteDifferences(outcome.namesOnlyOnDisk) } }
      if let slice = options.slice { await record(in: plan) { $0.noteEqual(slice) } }
      groups[plan.id]?.wasSentLive = method == .live || method == .stopped
      groups[plan.id]?.status.frozenFor = outcome.frozenFor
      let isUsable = outcome.isFenced || plan.policy.failover == .manual
      if method != .live { note(isUsable ? .copied : .unfenced, problem: nil, of: plan, start: start) }
      if let bytes = outcome.changedBytes {
        let took = NodeTime.now.uptime - start
        logger.info("replica.sent", metadata: ["group": "\(plan.id)", "compared_bytes": "\(bytes)", "took": "\(took)"])
      }
      return outcome
    } catch {
      try Task.checkCancellation()
      if let difference = error as? ReplicaCheck.Difference {
        await record(in: plan) { $0.noteDifferences(difference.names) }
      }
      let failure = store.explainCopy(error)
      let wasCheap = failure.code == .unavailable && groups[plan.id]?.status.progress == nil
      let frozeTooLong = error is ReplicaSender.CopyFailure && failure.code == .deadlineExceeded
      note(wasCheap ? .unreachable : frozeTooLong ? .frozeTooLong : .failed, problem: failure, of: plan, start: start)
      throw error
    }
  }

  private func record(in plan: StandbyPlan, _ change: (inout VerificationLog) -> Void) async {
    guard var log = groups[plan.id]?.verification, log.subject == plan.replicaName else { return }
    change(&log)
    groups[plan.id]?.verification = log
    await store.save(log, of: plan.id)
  }

  private func noteProgress(_ progress: ReplicaStatus.Progress, of id: String, by method: ReplicaSender.Method) {
    groups[id]?.status.progress = progress
    // Set `hasLocalCopy` early. A first transfer may take hours, and `giveWay` may need to remove the copy meanwhile.
    guard case .copy = method, let group = groups[id] else { return }
    groups[id]?.hasLocalCopy = true
    groups[id]?.sizeBytes = group.sizeBytes ?? progress.totalBytes
  }

  private func note(
    _ result: ReplicationSchedule.Result, problem: WarrenError?, of plan: StandbyPlan, start: Duration
  ) {
    guard var group = groups[plan.id], group.plan.continues(plan) else { return }
    if let problem, problem.message != group.status.problem {
      logger.warning("replica.not-sent", metadata: ["group": "\(plan.id)", "error": "\(problem.message)"])
    }
    group.status.problem = problem?.message ?? ""
    group.status.isOutOfRoom = problem?.code == .resourceExhausted
    if !group.plan.needsCopy(after: plan) {
      group.schedule.note(result, start: start, end: NodeTime.now.uptime, interval: plan.policy.interval)
    }
    groups[plan.id] = group
  }
}

extension ReplicaStore {
  func explainCopy(_ error: any Error) -> WarrenError {
    (error as? ReplicaSender.CopyFailure)?.error ?? (error as? ReplicaCheck.Difference)?.error ?? explain(error)
  }
}
