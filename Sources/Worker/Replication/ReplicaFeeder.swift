import ClusterModel
import Logging
import VolumeStorage

/// The primary's side of a node: it sends copies on their schedule and on request, and remembers how they went.
actor ReplicaFeeder {
  typealias MakeSender = @Sendable (StandbyPlan, @escaping FetchReport) -> ReplicaSender

  private struct Group {
    var plan: StandbyPlan
    var status: ReplicaStatus
    var schedule = ReplicationSchedule()
    /// The receiver's files came from the data itself, so a final copy from there has least to compare.
    var wasSentLive = false
  }

  /// For the plan to arrive on both nodes, and for their tunnel to open.
  private static let requestWait = Duration.seconds(10)
  private static let pollInterval = Duration.milliseconds(200)
  private static let mostLivePasses = 4
  /// With the writers stopped there is usually nothing to freeze, and the last pass may take its time.
  private static let finalFreeze = Duration.seconds(600)
  private static let shutdownLimit = Duration.seconds(180)

  private let source: any ReplicaSource
  private let store: ReplicaStore
  private let makeSender: MakeSender
  private let logger: Logger
  private let jobs = GroupJobs()
  private var groups: [String: Group] = [:]

  init(source: any ReplicaSource, store: ReplicaStore, logger: Logger, makeSender: @escaping MakeSender) {
    self.source = source
    self.store = store
    self.makeSender = makeSender
    self.logger = logger
  }

  var statuses: [ReplicaStatus] { groups.values.map(\.status) }

  private var scheduled: [Group] {
    groups.values.filter { !$0.plan.isTemporary && !$0.plan.isPromoting && $0.plan.standbyNode != nil }
  }

  /// - Parameter plans: those that name this node as the primary.
  func follow(_ plans: [String: StandbyPlan]) {
    for (id, group) in groups where plans[id]?.continues(group.plan) != true {
      jobs.preempt(id)
      groups[id] = nil
    }
    for (id, plan) in plans {
      var group = groups[id] ?? Group(plan: plan, status: ReplicaStatus(group: id))
      if plan.needsCopy(after: group.plan) { group.schedule = ReplicationSchedule() }
      group.plan = plan
      groups[id] = group
    }
    source.keepStandbyCopies(of: Set(plans.values.filter { !$0.isTemporary }.flatMap(\.dataIDs)))
  }

  /// Sends the copy that has been due for longest, if there is one.
  func sendDueCopy() async {
    let waiting = scheduled.filter { !jobs.isBusy($0.plan.id) }
    guard let group = waiting.min(by: { $0.schedule.due < $1.schedule.due }),
      group.schedule.due <= NodeTime.now.uptime
    else { return }
    // A failure is in the group's status.
    _ = try? await jobs.run(group.plan.id, isPreemptible: true) {
      try await self.send(group.plan, .copy(maxFreeze: group.plan.policy.maxFreeze)) { _, _ in }
    }
  }

  /// Sends what the stopped containers have written, so that a failover after a shutdown loses nothing.
  func sendLastCopies() async {
    await withDiscardingTaskGroup { tasks in
      for plan in scheduled.map(\.plan) { tasks.addTask { await self.sendLastCopy(plan) } }
    }
  }

  private func sendLastCopy(_ plan: StandbyPlan) async {
    do {
      // A point-in-time copy is consistent even if a container did not stop.
      _ = try await withDeadline(Self.shutdownLimit) {
        try await self.jobs.run(plan.id, isPreemptible: false) {
          try await self.send(plan, .copy(maxFreeze: Self.finalFreeze)) { _, _ in }
        }
      }
    } catch {
      logger.warning("replica.not-sent-at-shutdown", metadata: ["group": "\(plan.id)", "error": "\(error)"])
    }
  }

  func sync(_ request: ReplicaSync, report: @escaping FetchReport) async throws {
    let deadline = NodeTime.now.uptime + Self.requestWait
    while true {
      do {
        return try await jobs.run(request.group, isPreemptible: false) { try await self.perform(request, report) }
      } catch let error as WarrenError where error.code == .unavailable && NodeTime.now.uptime < deadline {
        try await Task.sleep(for: Self.pollInterval)
      }
    }
  }

  private func perform(_ request: ReplicaSync, _ report: @escaping FetchReport) async throws {
    guard let group = groups[request.group], group.plan.generation >= request.generation else {
      throw WarrenError(.unavailable, "the volume's node has not been told of this copy; try again")
    }
    let plan = group.plan
    guard request.isFinal else {
      if !plan.isTemporary, try await sendCopy(plan, maxFreeze: plan.policy.maxFreeze, report) { return }
      return try await sendLive(plan, report)
    }
    try await source.withoutWriters(of: plan.volumes.map { CopiedData($0) }) {
      let prefersCopy = !plan.isTemporary && !group.wasSentLive
      if prefersCopy, try await sendCopy(plan, maxFreeze: Self.finalFreeze, report) { return }
      try await send(plan, .stopped, report)
    }
  }

  /// - Returns: false when no point-in-time copy could be made.
  private func sendCopy(
    _ plan: StandbyPlan, maxFreeze: Duration, _ report: @escaping FetchReport
  ) async throws -> Bool {
    do { try await send(plan, .copy(maxFreeze: maxFreeze), report) } catch is ReplicaSender.CopyFailure { return false }
    return true
  }

  /// Repeats while each pass has at most half as much to do as the last.
  private func sendLive(_ plan: StandbyPlan, _ report: @escaping FetchReport) async throws {
    var last = Int64.max
    for _ in 0..<Self.mostLivePasses {
      guard let bytes = try await send(plan, .live, report).changedBytes, bytes > 1 << 20, bytes <= last / 2 else {
        return
      }
      last = bytes
    }
  }

  @discardableResult
  private func send(
    _ plan: StandbyPlan, _ method: ReplicaSender.Method, _ report: @escaping FetchReport
  ) async throws -> ReplicaSender.Outcome {
    let start = NodeTime.now.uptime
    defer { groups[plan.id]?.status.progress = nil }
    let sender = makeSender(plan) { done, total in
      await self.noteProgress(.init(doneBytes: done, totalBytes: total), of: plan.id)
      try await report(done, total)
    }
    do {
      let outcome = try await sender.send(method)
      groups[plan.id]?.wasSentLive = method == .live || method == .stopped
      groups[plan.id]?.status.frozenFor = outcome.frozenFor
      let isUsable = outcome.isFenced || plan.policy.failover == .manual
      if method != .live { note(isUsable ? .copied : .unfenced, problem: "", of: plan, start: start) }
      if let bytes = outcome.changedBytes {
        let took = NodeTime.now.uptime - start
        logger.info("replica.sent", metadata: ["group": "\(plan.id)", "compared_bytes": "\(bytes)", "took": "\(took)"])
      }
      return outcome
    } catch {
      try Task.checkCancellation()
      let failure = (error as? ReplicaSender.CopyFailure)?.error ?? store.explain(error)
      let wasCheap = failure.code == .unavailable && groups[plan.id]?.status.progress == nil
      note(wasCheap ? .unreachable : .failed, problem: failure.message, of: plan, start: start)
      throw error
    }
  }

  private func noteProgress(_ progress: ReplicaStatus.Progress, of id: String) {
    groups[id]?.status.progress = progress
  }

  private func note(_ result: ReplicationSchedule.Result, problem: String, of plan: StandbyPlan, start: Duration) {
    guard var group = groups[plan.id], group.plan.continues(plan) else { return }
    if !problem.isEmpty, problem != group.status.problem {
      logger.warning("replica.not-sent", metadata: ["group": "\(plan.id)", "error": "\(problem)"])
    }
    group.status.problem = problem
    if !group.plan.needsCopy(after: plan) {
      group.schedule.note(result, start: start, end: NodeTime.now.uptime, interval: plan.policy.interval)
    }
    groups[plan.id] = group
  }
}
