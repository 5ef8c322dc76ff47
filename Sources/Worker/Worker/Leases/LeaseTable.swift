import ClusterModel
import Orchestration

/// Holds the node's leases, and decides from them whether each task may run. It does no I/O and reads no clock.
struct LeaseTable {
  struct Lease {
    var plan: StandbyPlan
    var holder: LeaseHolder

    func covers(_ use: LeasedData) -> Bool { plan.covers(use) }

    func covers(_ task: ClusterTask) -> Bool {
      task.dataBindings.contains { covers(LeasedData(task.id, $0)) && !exempts($0, of: task) }
    }

    /// Whether the task uses shared storage from any node, and so needs no lease for it.
    func exempts(_ binding: VolumeBinding, of task: ClusterTask) -> Bool {
      plan.volumes.contains { $0.id == binding.volumeID && $0.isSpread(for: task.serviceName) }
    }

    /// Whether the writers reach their data through the node's own mounts, which no fence covers.
    var killsWriters: Bool { holder.terms.isAutomatic && plan.volumes.contains { $0.shared != nil } }
  }

  struct Verdict {
    /// The desired state of the task's fence. If it is `closed`, a running container is stopped.
    var fence = FenceGoal.absent
    /// The reason why a container has to wait; nil when it may start.
    var reasonToWait: String?
    /// Whether the container has to be killed when its lease ends.
    var needsKillTimer = false
  }

  /// How long after a lease was requested its kill timer fires. The rest of the lease is for writes that are under way.
  static let killDelay = LeaseTerms.duration - .milliseconds(500)
  /// How much earlier than its lease a container with a kill timer is stopped. It is more than one round, so that the
  /// daemon acts before the timer, and the task does not count as crashed.
  private static let stopMargin = Duration.seconds(3)

  private let node: NodeID
  /// The leases of the groups whose primary is this node.
  private(set) var leases: [StandbyPlan.ID: Lease] = [:]
  private(set) var leased: Set<LeasedData>
  private var superseded: Set<LeasedData> = []
  /// The assigned tasks that have not ended.
  private var tasks: [TaskID: ClusterTask] = [:]

  /// Whether no task needs a lease, as on a node without standbys.
  var isEmpty: Bool { leases.isEmpty && leased.isEmpty }

  init(node: NodeID, leased: Set<LeasedData>) {
    self.node = node
    self.leased = leased
  }

  mutating func take(_ state: Assignment, now: Duration) {
    let before = leases
    if state.isComplete {
      leases = [:]
      tasks = [:]
    }
    for id in state.standbys.removed { leases[id] = nil }
    for plan in state.standbys.updated {
      var holder = before[plan.id]?.holder ?? LeaseHolder(plan.group.leaseTerms, now: now)
      holder.follow(plan.group.leaseTerms, now: now)
      leases[plan.id] = plan.primary == node && !plan.isTemporary ? Lease(plan: plan, holder: holder) : nil
    }
    for id in state.tasks.removed { tasks[id] = nil }
    for task in state.tasks.updated where !task.dataBindings.isEmpty {
      tasks[task.id] = task.status.state.isTerminal ? nil : task
    }
    if leases.isEmpty { return }
    for task in tasks.values { note(task) }
  }

  mutating func note(_ task: ClusterTask) {
    let uses = bindings(of: task).map { LeasedData(task.id, $0) }.filter { isCovered($0) }
    leased.formUnion(uses)
  }

  mutating func adopt(_ task: ClusterTask) {
    note(task)
    for (id, lease) in leases where lease.covers(task) { leases[id]?.holder.adoptWriter() }
  }

  /// Removes the `LeasedData` entries of tasks that are neither assigned to this node nor in `present`.
  mutating func keep(_ present: Set<TaskID>) {
    leased = leased.filter { present.contains(TaskID($0.task)) || tasks[TaskID($0.task)] != nil }
    superseded.formIntersection(leased)
  }

  /// Returns a release request for each task whose data once needed a lease, but no longer has a standby plan. Only the
  /// leader knows whether that data is still current, or has failed over.
  func releaseRequests(running: Set<TaskID>) -> [LeaseRequest] {
    leased.filter { !isCovered($0) && (running.contains(TaskID($0.task)) || tasks[TaskID($0.task)] != nil) }
      .map { .release(task: TaskID($0.task), dataID: $0.dataID) }
  }

  mutating func take(
    _ answer: LeaseAnswer, to request: LeaseRequest, from role: LeaseGrantor.Role, in round: LeaseRound
  ) {
    switch request {
    case .lease(let group, _):
      guard let asked = round.plans[group]?.group.leaseTerms else { return }
      leases[group]?.holder.take(answer, from: role, asked: asked, askedAt: round.askedAt)
    case .pause, .commits: break
    case .release(let task, let data):
      guard let use = leased.first(where: { $0.task == task.rawValue && $0.dataID == data }) else { return }
      if answer == .superseded { superseded.insert(use) } else { superseded.remove(use) }
      if answer == .granted, !isCovered(use) { leased.remove(use) }
    }
  }

  func verdict(on task: ClusterTask, now: Duration) -> Verdict {
    let verdicts = bindings(of: task).flatMap { binding -> [Verdict] in
      let name = binding.path.isEmpty ? "volume \(binding.name)" : binding.path
      let use = LeasedData(task.id, binding)
      let held = leases.values.filter { $0.covers(use) }.map { Self.verdict(of: $0, on: name, now: now) }
      guard held.isEmpty, leased.contains(use) else { return held }
      if superseded.contains(use) { return [Self.supersededVerdict(name)] }
      return [
        Verdict(fence: .unchanged, reasonToWait: "waiting for a manager to confirm that \(name) has not failed over")
      ]
    }
    return Verdict(
      fence: verdicts.map(\.fence).min() ?? .absent, reasonToWait: verdicts.compactMap(\.reasonToWait).min(),
      needsKillTimer: verdicts.contains(where: \.needsKillTimer))
  }

  private func bindings(of task: ClusterTask) -> [VolumeBinding] {
    task.dataBindings.filter { binding in !leases.values.contains { $0.exempts(binding, of: task) } }
  }

  private static func verdict(of lease: Lease, on name: String, now: Duration) -> Verdict {
    let holder = lease.holder
    if holder.isSuperseded { return supersededVerdict(name) }
    var verdict = Verdict(needsKillTimer: lease.killsWriters)
    let now = lease.killsWriters ? now + stopMargin : now
    if holder.terms.isAutomatic { verdict.fence = holder.leaseStart.map { .open(from: $0) } ?? .unchanged }
    if holder.mustStop(now: now) { verdict.fence = .closed }
    if holder.mayStart(now: now) { return verdict }
    let grantors = "a manager" + (holder.terms.standby.map { " or node \($0)" } ?? "")
    let cause =
      holder.terms.promotion == nil ? "\(grantors) must confirm that it has not failed over" : "a failover is under way"
    verdict.reasonToWait = "waiting for the lease on \(name): \(cause)"
    return verdict
  }

  private static func supersededVerdict(_ name: String) -> Verdict {
    Verdict(fence: .closed, reasonToWait: "not started, because this node's copy of \(name) is superseded")
  }

  private func isCovered(_ use: LeasedData) -> Bool { leases.values.contains { $0.covers(use) } }
}

extension ClusterTask {
  /// All of the task's volumes and paths. Read-only mounts count too: after a failover they would serve stale data.
  fileprivate var dataBindings: [VolumeBinding] { volumes + paths }
}
