import ClusterModel
import Containerd
import Glibc
import Logging
import VolumeStorage

/// Keeps a `WALPrimary` for each standby server whose primary is on this node. It gives the databases' containers their
/// settings, and sends the claims to the leader. See docs/design/wal.md.
actor WALSource {
  /// A container that may run PostgreSQL.
  private struct Container {
    var task: ClusterTask
    /// The text of its file; nil until this daemon has written it.
    var settings: String?
    var needsReload = false
  }

  private static let retryDelay = Duration.milliseconds(200)

  private let databases: ReplicationReconciler.Databases
  private let environment: WALPrimary.Environment
  private let settingChanges = ChangeSignal()
  private let claimChanges = ChangeSignal()
  /// An older text must not overwrite a newer one.
  private let writing = Gate(limit: 1)
  private var primaries: [String: (primary: WALPrimary, plan: StandbyPlan, task: Task<Void, Never>)] = [:]
  private var containers: [String: Container] = [:]

  init(
    _ databases: ReplicationReconciler.Databases, writers: @escaping @Sendable (StandbyPlan) async -> WriterHealth,
    logger: Logger
  ) {
    self.databases = databases
    environment = .init(
      copies: databases.copies, isFenced: databases.isFenced, writers: writers, settingChanges: settingChanges,
      claims: claimChanges, logger: logger)
  }

  /// - Parameters:
  ///   - plans: the plans with a server, and with this node as the primary.
  ///   - shares: how many servers of either role this node has.
  func follow(_ plans: [String: StandbyPlan], shares: Int) async {
    for (id, old) in primaries where plans[id]?.epoch != old.plan.epoch || plans[id]?.dataIDs != old.plan.dataIDs {
      primaries.removeValue(forKey: id)?.task.cancel()
    }
    for (id, plan) in plans {
      let primary = primaries[id]?.primary ?? WALPrimary(plan, environment)
      primaries[id] = (primary, plan, primaries[id]?.task ?? Task { await primary.run() })
      await primary.follow(plan, shares: shares)
    }
    settingChanges.send()
  }

  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { for await _ in self.claimChanges.stream { await self.sendClaims() } }
      for await _ in settingChanges.stream where await !configureAll() {
        if (try? await Task.sleep(for: Self.retryDelay)) != nil { settingChanges.send() }
      }
    }
    for entry in primaries.values { entry.task.cancel() }
  }

  func adopt(_ container: TaskContainer) {
    let spec = container.task.spec.container
    guard spec.looksLikePostgres, spec.hasOwnDev, containers[container.id] == nil else { return }
    containers[container.id] = Container(task: container.task)
    settingChanges.send()
  }

  /// Gives a new container its settings before its process starts, so that its first commit waits.
  func prepare(_ container: TaskContainer) async throws {
    adopt(container)
    guard primary(usedBy: container.id) != nil else { return }
    _ = try await configure(container.id, hasStarted: false)
  }

  func release(_ container: String) { containers[container] = nil }

  /// Lets the databases go on alone before their relay ends.
  func expectStop() async {
    for entry in primaries.values { await entry.primary.expectStop() }
    let primaries = primaries.values.map(\.primary)
    try? await withDeadline(CommitMode.patience) {
      for primary in primaries {
        while await primary.waits { try await Task.sleep(for: .milliseconds(20)) }
      }
    }
    await configureAll()
  }

  func describe(_ status: inout ReplicaStatus) async {
    guard let primary = primaries[status.group]?.primary else { return }
    status.asyncReason = await primary.asyncReason
    status.notKept = await primary.notKept
  }

  /// Answers the reports of the standby's node.
  /// - Parameter note: gets each report, and nil at the end.
  nonisolated func serve(
    _ group: String, from node: NodeID, _ connection: PeerConnection,
    note: @escaping @Sendable (StandbyReport?) async -> Void
  ) async throws {
    guard await primary(of: group, for: node) != nil else { return }
    try? await ReplicationLink.run(over: connection) { [self] link in
      while case .standby(let report) = try await link.receive(), let primary = await primary(of: group, for: node),
        await primary.plan.epoch == report.epoch
      {
        await note(report)
        try await link.send(.primary(await primary.answer(report)))
      }
    }
    await note(nil)
  }

  func primary(of group: String, for standby: NodeID) -> WALPrimary? {
    primaries[group].flatMap { $0.plan.standbyNode == standby ? $0.primary : nil }
  }

  private func sendClaims() async {
    var claims: [(primary: WALPrimary, state: CommitState, request: LeaseRequest)] = []
    for (id, entry) in primaries {
      if let state = await entry.primary.unsentClaim {
        claims.append((entry.primary, state, .commits(group: id, state)))
      }
    }
    if claims.isEmpty { return }
    let answers = (try? await databases.askLeader(claims.map(\.request))) ?? []
    for (claim, answer) in zip(claims, answers) where answer == .granted {
      await claim.primary.note(stored: claim.state)
    }
    // The leader's plan confirms a claim a moment after its answer.
    try? await Task.sleep(for: .milliseconds(100))
  }

  /// - Returns: whether nothing is left to do.
  @discardableResult private func configureAll() async -> Bool {
    var isDone = true
    for id in containers.keys where (try? await configure(id)) != true { isDone = false }
    return isDone
  }

  private func configure(_ id: String, hasStarted: Bool = true) async throws -> Bool {
    try await writing.enter()
    defer { writing.leave() }
    let primary = primary(usedBy: id)
    let text = await primary?.settings ?? ""
    guard let container = containers[id], !hasStarted || !databases.copies.containers.pids(in: id).isEmpty else {
      return true
    }
    if container.settings != text {
      // A plan also ends with a failover, after which this server must not acknowledge what it has kept waiting.
      guard await primary != nil ? true : databases.mayRun(container.task) else { return false }
      var hasFile = false
      try await databases.copies.containers.withRoot(of: id) { hasFile = try PostgresSettings.write(text, below: $0) }
      containers[id]?.settings = text
      containers[id]?.needsReload = hasFile && hasStarted
    }
    guard containers[id]?.needsReload == true else { return true }
    let pids = databases.copies.containers.pids(in: id)
    // A server that has just started may have read the old file, and have no lock file yet.
    guard let postmaster = try await onOwnThread({ Postmaster.find(among: pids) }) else {
      return try await onOwnThread { !pids.contains(where: Postmaster.isPostgres) }
    }
    postmaster.send(SIGHUP)
    containers[id]?.needsReload = false
    return true
  }

  /// Goes by the task alone, which is known before its container exists.
  private func primary(usedBy container: String) -> WALPrimary? {
    guard let task = containers[container]?.task else { return nil }
    let uses = (task.allVolumes(imageVolumes: task.status.anonymousVolumes) + task.paths).map {
      LeasedData(task.id, $0)
    }
    return primaries.values.first { uses.contains(where: $0.plan.covers) }?.primary
  }
}
