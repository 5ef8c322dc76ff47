import ClusterModel
import CommandKit
import ProgramSupport

/// Restores the specs of the services that a takeover stopped, so that each task starts beside its data, and waits.
///
/// Swarm knows nothing of data, and would start a task on any node with an empty volume. So a service with data first
/// gets constraints for the nodes that it ran on. Swarm replaces no task when a later update only removes constraints.
struct SwarmRecovery {
  /// How long to wait. The first health check comes after 30 s by default, and a database may have to recover.
  private static let timeout = Duration.seconds(180)
  /// How long a task must stay up to count as started. A broken one usually exits sooner.
  private static let stableTime = Duration.seconds(3)

  let record: TakeoverRecord
  let swarm: Swarm

  /// - Returns: a description of the result, and whether everything runs as before.
  func run() async throws -> (text: String, isAsBefore: Bool) {
    let live = try await swarm.services().indexed(by: \.name)
    let services = (record.swarm?.services ?? []).filter { !$0.isLeftAlone }
    let changed = services.filter { live[$0.name]?.spec.isChangedByTakeover == true }
    let nodes = try await swarm.list("nodes").map { $0["ID"].text }
    try await resumeNodes()
    // A service that cannot start must not keep the others down. It keeps its constraints for the next try.
    var failure: (any Error)?
    for service in changed {
      do { try await start(service, from: live[service.name]?.wantedCount ?? 0, among: nodes) } catch {
        failure = failure ?? error
      }
    }
    if let failure { throw failure }
    // A service that had a failing task may fail again, so it is not waited for.
    let expected = services.filter { $0.runningCount > 0 && $0.runningCount >= $0.wantedCount }
    let failed = try await firstFailure(among: expected)
    for service in changed where service.isPinned { try await swarm.update(service, to: service.restoredSpec()) }
    try await removeHolders()
    if let failed {
      return (
        "Swarm's \(failed) does not run as before (see 'docker service ps \(failed)'); Swarm has its specs back", false
      )
    }
    if changed.isEmpty { return ("Swarm is as it was", true) }
    Terminal.notes(
      changed.filter { !$0.anonymousVolumes.isEmpty }.map { service in
        service.tasks.count == 1
          ? "\(service.name) mounts its anonymous volumes by name until its next 'docker stack deploy'"
          : "the tasks of \(service.name) have new anonymous volumes, as always in Swarm"
      })
    for service in changed where service.isScaledDown {
      guard let home = service.home else { continue }
      Terminal.notes(["\(service.name) has no task, and its data is on \(home); Swarm may start it on another node"])
    }
    return ("Swarm's services run as before", true)
  }

  /// - Parameter replicas: the number that it has now, which is more than 0 after an interrupted undo.
  private func start(_ service: SwarmService, from replicas: Int, among nodes: [String]) async throws {
    let spec = try service.restoredSpec()
    guard service.isPinned else { return try await swarm.update(service, to: spec) }
    if let home = service.home {
      let own = try swarm.member(NodeID(home)).swarmID
      let constraints = nodes.filter { $0 != own }.map { "node.id!=\($0)" }
      try await swarm.update(service, to: spec.limited(to: service.wantedCount, by: constraints))
      _ = try await awaitTasks(1, of: service, on: home)
      return
    }
    // Add one replica and its node at a time, since each may have a volume of its own.
    for count in 1...service.tasks.count where count >= replicas {
      let own = service.tasks.prefix(count).map(\.swarmNode)
      let constraints = nodes.filter { !own.contains($0) }.map { "node.id!=\($0)" }
      // Swarm prefers a node without a replica. Among the others it would choose, and a constraint would move theirs.
      let isAmbiguous = service.hasVolumePerReplica && own.dropLast().contains(own[count - 1])
      let placed = try await pausing(isAmbiguous ? own.filter { $0 != own.last } : []) {
        try await swarm.update(service, to: spec.limited(to: count, by: constraints))
        return try await awaitTasks(count, of: service, on: service.tasks[count - 1].node)
      }
      guard service.hasVolumePerReplica, placed != own else { continue }
      throw WarrenError(
        .conflict,
        "Swarm has started a replica of \(service.name) on a node that lacks its volume; "
          + "run 'docker service scale \(service.name)=0'")
    }
  }

  /// Waits until this many tasks have a node, and returns Swarm's ids of those nodes.
  private func awaitTasks(_ count: Int, of service: SwarmService, on node: String) async throws -> [String] {
    let deadline = ContinuousClock.now + Self.timeout
    while ContinuousClock.now < deadline {
      let nodes = try await swarm.services().first { $0.id == service.id }?.placedNodes ?? []
      if nodes.count >= count { return nodes }
      try await Task.sleep(for: .milliseconds(200))
    }
    throw WarrenError(
      .deadlineExceeded,
      "Swarm does not start \(service.name) on node \(node), which has its data; "
        + "see 'docker service ps \(service.name)'")
  }

  /// Runs `body` while these nodes keep their tasks, but get no new one. A label marks the nodes that this has paused,
  /// so that the next undo finds them after a crash.
  private func pausing<Value>(_ ids: [String], _ body: () async throws -> Value) async throws -> Value {
    if ids.isEmpty { return try await body() }
    do {
      for node in try await swarm.list("nodes")
      where ids.contains(node["ID"].text) && node["Spec"]["Availability"].text == "active" {
        try await change(node, ["--availability=pause", "--label-add=\(SwarmSpec.label)=true"])
      }
      let value = try await body()
      try await resumeNodes()
      return value
    } catch {
      try? await resumeNodes()
      throw error
    }
  }

  private func resumeNodes() async throws {
    for node in try await swarm.list("nodes") where !node["Spec"]["Labels"][SwarmSpec.label].text.isEmpty {
      try await change(node, ["--availability=active", "--label-rm=\(SwarmSpec.label)"])
    }
  }

  private func change(_ node: DockerObject, _ options: [String]) async throws {
    let name = node["Description"]["Hostname"].text
    try await swarm.manager.docker.run(
      ["node", "update"] + options + [node["ID"].text], to: "update Swarm's node \(name)")
  }

  /// Waits until each service has had its tasks for a moment. Swarm starts a failed task again by itself.
  /// - Returns: the name of a service that has not, if any.
  private func firstFailure(among expected: [SwarmService]) async throws -> String? {
    let clock = ContinuousClock()
    let deadline = clock.now + Self.timeout
    var seen: [String: ContinuousClock.Instant] = [:]
    while true {
      let live = try await swarm.services().indexed(by: \.name)
      for task in live.values.flatMap(\.tasks) where task.isRunning { seen[task.id] = seen[task.id] ?? clock.now }
      let unsettled = expected.first { service in
        let stable = live[service.name]?.tasks.count { seen[$0.id].map { $0 + Self.stableTime <= clock.now } == true }
        return stable ?? 0 < min(service.runningCount, max(live[service.name]?.wantedCount ?? 1, 1))
      }
      if unsettled == nil || clock.now > deadline { return unsettled?.name }
      try await clock.sleep(for: .seconds(1))
    }
  }

  /// Removes the containers that held the volumes. The volumes stay.
  private func removeHolders() async throws {
    for member in swarm.members {
      let holders = try await member.docker.containers().filter { container in
        container.labels[SwarmSpec.label] != nil && container.swarmStack.map(record.stacks.contains) == true
      }
      if !holders.isEmpty {
        try await member.docker.run(["rm"] + holders.map(\.id), to: "remove the takeover's containers")
      }
    }
  }
}

extension SwarmService {
  /// Whether the restored spec starts no task.
  fileprivate var isScaledDown: Bool { wantedCount == 0 || isCronjob && !isActive }
  fileprivate var isPinned: Bool {
    guard !isGlobal, !isScaledDown else { return false }
    return home != nil || tasks.flatMap(\.mounts).contains { $0.volume != nil || $0.hostPath != nil }
  }
  fileprivate var hasVolumePerReplica: Bool {
    Set(tasks.map { $0.mounts.filter { !$0.isAnonymous }.compactMap(\.volume) }).count > 1
  }
  var anonymousVolumes: [DockerContainer.Mount] { tasks.flatMap(\.mounts).filter(\.isAnonymous) }

  /// The recorded spec. A new task would get new anonymous volumes, so a single task mounts the old ones by name.
  fileprivate func restoredSpec() throws -> SwarmSpec {
    // A replica would run the job at once.
    if isCronjob, !isActive { return try spec.scaled(to: 0) }
    guard tasks.count == 1 else { return spec }
    return try anonymousVolumes.reduce(spec) { try $0.mounting($1.name ?? "", at: $1.target) }
  }
}
