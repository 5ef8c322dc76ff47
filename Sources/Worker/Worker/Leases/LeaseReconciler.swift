package import ClusterModel
package import Logging
import Orchestration
import SwiftProtobuf
import VolumeStorage
import WarrenAPI
import WarrenProto

/// Renews this node's leases on the data for which it is the primary, and lets containers use that data only as the
/// leases allow. A "fence" drops a container's traffic when a kernel timer expires. See docs/design/failover.md.
///
/// - Each renewal round asks both the leader and the standby node. A grant from either is enough.
/// - A round first starts a kernel timer, and then requests the lease. The fence switches to the new timer only after a
///   grant. So a delay at any step cannot extend a lease.
/// - `prepare` delays a container until `LeaseTable` allows it to start, and until its fence, if any, is open.
/// - When a task's fence has to close, its container is also stopped.
/// - A container that writes to shared storage also has a kill timer, which follows its fence.
/// - At the machine's shutdown, `giveBack` tells the standby's node that its copy is final.
/// - Before the daemon alone stops, the leader is asked for a manual plan. Only that plan lifts a fence.
/// - If a standby plan disappears, these rules still apply until the leader confirms that the task's data is current.
package actor LeaseReconciler: NodeReconciler {
  package typealias AskLeader = @Sendable ([LeaseRequest]) async throws -> [LeaseAnswer]
  package typealias AskPeer = @Sendable ([UInt8], NodeID, StandbyPlan) async throws -> [UInt8]

  /// Sets the uptime at which a container is killed; nil for never.
  package typealias SetKillTimer = @Sendable (_ container: String, _ deadline: Duration?) async throws -> Void

  private struct Container {
    var value: TaskContainer
    /// The network namespaces to fence; empty on the host network. If a container found at startup shares the network
    /// of another service, its exact namespace is unknown, so all of that service's namespaces are listed.
    var namespaces: [String]
    /// The start of the lease for which its kill timer was last set.
    var killTimer: Duration?
    var killTimerFailure: String?
    /// Whether an earlier daemon may have set a kill timer that this one has not replaced or removed yet.
    var mayHaveOldTimer = false
  }

  private static let pollInterval = Duration.milliseconds(50)
  /// How long a daemon that stops waits for its fences to be lifted; enough for an election.
  private static let stopWait = Duration.seconds(5)

  private let startedAt: Timestamp?
  private let journal: Journal
  private let fences: FenceKeeper
  private let setKillTimer: SetKillTimer
  private let mailboxes: TaskWarnings
  private let askLeader: AskLeader
  private let askPeer: AskPeer
  private let clock: any Clock<Duration>
  private let stopwatch: Stopwatch
  private let logger: Logger
  private let wakeups = ChangeSignal()
  private var table: LeaseTable
  private var file: LeasedDataFile
  /// All containers, even those that need no lease yet: their data may get a standby while they run.
  private var containers: [String: Container] = [:]
  private var stopped: Set<String> = []
  private var isRestored = false
  private var isRoundDue = true
  private var isAskingLeader = false
  private var isShuttingDown = false

  /// - Parameters:
  ///   - startedAt: this daemon's `NodeDescription.startedAt`.
  ///   - path: the file that lists the tasks which need a lease.
  package init(
    node: NodeID, startedAt: Timestamp? = nil, path: String, journal: Journal, fences: FenceKeeper,
    setKillTimer: @escaping SetKillTimer, warnings: TaskWarnings,
    clock: any Clock<Duration> = .continuous, logger: Logger, askLeader: @escaping AskLeader,
    askPeer: @escaping AskPeer
  ) {
    self.startedAt = startedAt
    self.journal = journal
    self.fences = fences
    self.setKillTimer = setKillTimer
    self.askLeader = askLeader
    self.askPeer = askPeer
    self.clock = clock
    self.logger = logger
    mailboxes = warnings
    stopwatch = Stopwatch(clock)
    let file = LeasedDataFile(path: path, logger: logger)
    self.file = file
    table = LeaseTable(node: node, leased: file.saved)
  }

  package func take(_ state: Assignment) async {
    table.take(state, now: stopwatch.elapsed)
    file.save(table.leased)
    if state.isComplete || !state.standbys.isEmpty { requestRound() }
  }

  package func restore(_ running: [AdoptedContainer]) async -> Set<String> {
    adopt(running.map(\.container))
    for adopted in running { table.adopt(adopted.container.task) }
    isRestored = true
    requestRound()
    return []
  }

  package nonisolated func prepare(
    _ request: ContainerRequest, create: CreateContainer
  ) async throws -> CreatedContainer {
    try await admit(request)
    let created = try await create(request.inputs)
    // Set up the fence now: the network namespace exists, but the container's process has not started yet.
    await add(request.container, in: request.inputs.networkOwner ?? request.container)
    try await admit(request)
    return created
  }

  package func release(_ containerID: String) async {
    containers[containerID] = nil
    try? await setKillTimer(containerID, nil)
    if stopped.remove(containerID) != nil { wakeups.send() }
  }

  package func expectShutdown() async {
    isShuttingDown = true
    requestRound()
  }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async {
    let tasks = await wanted().tasks
    table.keep(tasks)
  }

  /// Whether all containers that write to the plan's data are fenced. Only then may an automatic failover promote a
  /// copy of the data. Waits a few seconds for the first lease to be granted.
  package func isFenced(_ plan: StandbyPlan) async -> Bool {
    guard plan.policy.failover.hasFence, !plan.isTemporary else { return false }
    for _ in 0..<25 {
      if await isFencedNow(plan) { return true }
      guard (try? await clock.sleep(for: .milliseconds(200))) != nil else { break }
    }
    return false
  }

  /// Whether the task's data is known to be current on this node, or needs no lease.
  package func mayRun(_ task: ClusterTask) -> Bool {
    table.verdict(on: task, now: stopwatch.elapsed).reasonToWait == nil
  }

  package func isFencedNow(_ plan: StandbyPlan) async -> Bool {
    let durable = await journal.leaseTerms(ofGroup: plan.id)
    guard isRestored, let lease = table.leases[plan.id], lease.plan.generation == plan.generation else { return false }
    var isArmed = table.leased.isSubset(of: file.saved)
    for container in containers.values where lease.covers(container.value.task) {
      if container.namespaces.isEmpty || lease.killsWriters && container.killTimer == nil { isArmed = false }
      for namespace in container.namespaces where await !fences.isArmed(namespace) { isArmed = false }
    }
    return lease.holder.isFenced(durable: durable, isArmed: isArmed)
  }

  private func adopt(_ running: [TaskContainer]) {
    containers = [:]
    for container in running {
      let name = container.task.spec.networkOf.lowercased()
      let owners = name.isEmpty ? [container] : running.filter { $0.task.serviceName.lowercased() == name }
      let namespaces = owners.filter { $0.task.spec.network != .host }.map(\.id)
      containers[container.id] = Container(value: container, namespaces: namespaces, mayHaveOldTimer: true)
    }
  }

  private func add(_ container: TaskContainer, in owner: TaskContainer) async {
    await fences.reset(container.id)
    let namespaces = owner.task.spec.network == .host ? [] : [owner.id]
    containers[container.id] = Container(value: container, namespaces: namespaces)
    if table.verdict(on: container.task, now: stopwatch.elapsed).fence != .absent { requestRound() }
  }

  private func admit(_ request: ContainerRequest) async throws {
    // Report no progress for the first second, because a lease request is normally answered sooner.
    let quietUntil = stopwatch.elapsed + .seconds(1)
    var reported: String?
    table.note(request.container.task)
    file.save(table.leased)
    while let reason = await reasonToWait(request.container) {
      if reason != reported, stopwatch.elapsed >= quietUntil {
        reported = reason
        request.progress(reason)
        logger.notice("lease.awaited", metadata: ["task": "\(request.container.task.id)", "reason": "\(reason)"])
      }
      try await clock.sleep(for: Self.pollInterval)
    }
    if reported != nil { request.progress("") }
  }

  private func reasonToWait(_ container: TaskContainer) async -> String? {
    let verdict = table.verdict(on: container.task, now: stopwatch.elapsed)
    if let reason = verdict.reasonToWait { return reason }
    guard verdict.fence != .absent, let created = containers[container.id] else { return nil }
    guard let namespace = created.namespaces.first else {
      return "the host's network cannot be fenced; set the failover of its volumes to manual"
    }
    if verdict.needsKillTimer, created.killTimer == nil {
      return created.killTimerFailure.map { "its kill timer cannot be set up: \($0)" } ?? "waiting for its fence"
    }
    if await fences.isOpen(namespace) { return nil }
    return await fences.failure(of: namespace).map { "its fence cannot be set up: \($0)" } ?? "waiting for its fence"
  }
}

// The daemon's orderly stop.
extension LeaseReconciler {
  package func expectStop() async {
    let groups = table.leases.filter(\.value.holder.terms.isAutomatic).map(\.key)
    guard let startedAt, !groups.isEmpty else { return }
    let lifted = try? await withDeadline(Self.stopWait, clock: clock) { try await self.lift(groups, for: startedAt) }
    for group in groups {
      if lifted?.contains(group) == true {
        logger.notice("fence.lifted", metadata: ["group": "\(group)"])
      } else {
        logger.warning("fence.stays", metadata: ["group": "\(group)", "next": "its writers are cut off in 12 s"])
      }
    }
  }

  /// - Returns: the groups whose writers have no fence any more.
  private func lift(_ groups: [String], for daemon: Timestamp) async throws -> [String] {
    while true {
      if let answers = try? await askLeader(groups.map { .pause(group: $0, daemon: daemon) }) {
        let paused = zip(groups, answers).filter { $0.1 == .granted }.map(\.0)
        for group in paused {
          while await hasFence(group) { try await clock.sleep(for: Self.pollInterval) }
        }
        return paused
      }
      try await clock.sleep(for: Self.pollInterval * 4)
    }
  }

  private func hasFence(_ group: String) async -> Bool {
    guard let lease = table.leases[group] else { return false }
    for container in containers.values where lease.covers(container.value.task) {
      if container.killTimer != nil { return true }
      for namespace in container.namespaces where await fences.exists(namespace) { return true }
    }
    return lease.holder.terms.isAutomatic
  }
}

// Renewal.
extension LeaseReconciler {
  package func run() async {
    // Take the containers from the journal at first. If containerd is slow to list them, their fences would expire.
    if !table.leases.isEmpty, let records = try? await journal.load(), !isRestored {
      let boot = BootID.current()
      let started = records.filter { $0.startedIn == boot && !$0.status.state.isTerminal }
      adopt(started.map(\.container))
    }
    await withDiscardingTaskGroup { group in
      group.addTask { [clock] in
        repeat { await self.requestRound() } while (try? await clock.tick(every: LeaseTerms.renewalInterval)) != nil
      }
      for await _ in wakeups.stream {
        if isRoundDue {
          let round = await beginRound()
          group.addTask { await self.renewAtLeader(round) }
          for plan in round.plans.values { group.addTask { await self.renewAtStandby(plan, round) } }
        }
        await enforce()
      }
    }
  }

  private func requestRound() {
    isRoundDue = true
    wakeups.send()
  }

  private func beginRound() async -> LeaseRound {
    isRoundDue = false
    let round = LeaseRound(askedAt: stopwatch.elapsed, plans: table.leases.mapValues(\.plan))
    await fences.startTimers(in: Array(goals.keys), now: round.askedAt)
    return round
  }

  private func renewAtLeader(_ round: LeaseRound) async {
    let running = Set(candidates.values.map(\.value.task.id))
    let requests = round.plans.values.map(\.leaseRequest) + table.releaseRequests(running: running)
    // Send one request at a time, because a session limits concurrent requests. A hung request ends with the session.
    if requests.isEmpty || isAskingLeader { return }
    isAskingLeader = true
    defer { isAskingLeader = false }
    guard let answers = try? await askLeader(requests) else { return }
    for (request, answer) in zip(requests, answers) { table.take(answer, to: request, from: .leader, in: round) }
    wakeups.send()
  }

  private func renewAtStandby(_ plan: StandbyPlan, _ round: LeaseRound) async {
    guard let standby = plan.standbyNode else { return }
    do {
      let reply = try await askPeer(request(for: plan).serializedBytes(), standby, plan)
      let answer = LeaseAnswer(wire: try Warren_V1_LeaseAnswer(serializedBytes: reply))
      table.take(answer, to: plan.leaseRequest, from: .standby(standby), in: round)
      wakeups.send()
    } catch {
      logger.debug("lease.standby-silent", metadata: ["node": "\(standby)", "error": "\(error)"])
    }
  }

  private func request(for plan: StandbyPlan) -> Warren_V1_LeaseRequest {
    var request = plan.leaseRequest.wire
    request.shuttingDown = isShuttingDown
    if let startedAt { request.startedAt = startedAt.wire }
    return request
  }

  /// Gives the lease back. Call it only if the standby has all writes, and this daemon starts no writer again.
  package func giveBack(_ plan: StandbyPlan) async throws {
    // With an older plan in its journal, the next daemon would ask a former standby's node for a lease.
    guard let standby = plan.standbyNode, await journal.leaseTerms(ofGroup: plan.id) == plan.group.leaseTerms else {
      return
    }
    var request = request(for: plan)
    request.returnedGeneration = plan.generation
    _ = try await askPeer(request.serializedBytes(), standby, plan)
    logger.notice("lease.given-back", metadata: ["group": "\(plan.id)"])
  }

  /// The containers that a lease may apply to.
  private var candidates: [String: Container] { table.isEmpty ? [:] : containers }

  private var goals: [String: FenceGoal] {
    var goals: [String: FenceGoal] = [:]
    for container in candidates.values {
      let goal = table.verdict(on: container.value.task, now: stopwatch.elapsed).fence
      for namespace in container.namespaces where goal < goals[namespace] ?? .absent { goals[namespace] = goal }
    }
    return goals
  }

  /// Renews the kill timers from the leases, and removes those that are no longer needed. Any other timer runs out.
  private func followKillTimers() async {
    let hasLeases = !table.isEmpty
    for (id, container) in containers where hasLeases || container.killTimer != nil || container.mayHaveOldTimer {
      let verdict = table.verdict(on: container.value.task, now: stopwatch.elapsed)
      var start: Duration?
      if case .open(let leaseStart) = verdict.fence {
        start = verdict.needsKillTimer ? leaseStart : nil
      } else if verdict.fence != .absent || !isRestored {
        continue
      }
      guard start != container.killTimer || container.mayHaveOldTimer else { continue }
      do {
        // The uptime is read first, so that a delay makes the deadline earlier.
        try await setKillTimer(id, start.map { NodeTime.now.uptime + ($0 + LeaseTable.killDelay - stopwatch.elapsed) })
        containers[id]?.killTimer = start
        containers[id]?.mayHaveOldTimer = false
      } catch {
        containers[id]?.killTimerFailure = WarrenError.message(of: error)
      }
    }
  }

  private func enforce() async {
    await followKillTimers()
    await fences.follow(goals, others: isRestored ? .absent : .unchanged)
    for (id, container) in candidates {
      let task = container.value.task
      let goal = table.verdict(on: task, now: stopwatch.elapsed).fence
      if goal == .closed {
        // Send this event on every pass, because a task ignores it while its container is still starting.
        let reason = "stopped because its node lost the lease on its data"
        mailboxes.send(.broken(attempt: container.value.attempt, cause: .lostLease, reason: reason), to: task.id)
        if stopped.insert(id).inserted { logger.warning("lease.lost", metadata: ["task": "\(task.id)"]) }
      } else if goal != .absent, let name = container.namespaces.first, let failure = await fences.failure(of: name) {
        mailboxes.add("its fence cannot be renewed: \(failure)", to: task.id)
      }
    }
    file.save(table.leased)
  }
}
