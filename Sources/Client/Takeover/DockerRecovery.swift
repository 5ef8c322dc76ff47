import ClusterModel
import ProgramSupport

/// Restarts the Docker containers that a takeover stopped, restores their restart policies, and waits for them.
struct DockerRecovery {
  /// How long to wait. Docker's first health check comes after 30 s by default, and a database may have to recover.
  private static let timeout = Duration.seconds(180)
  /// How long a container must stay up to count as started. A broken container usually exits sooner.
  private static let stableTime = Duration.seconds(3)
  private static let mostStarts = 5

  let record: TakeoverRecord
  let site: TakeoverSite

  /// - Returns: a description of the result, and whether everything runs as before.
  func run() async throws -> (text: String, isAsBefore: Bool) {
    if record.containers.isEmpty { return ("Docker is as it was", true) }
    let present = try await site.presentContainers(of: record)
    for (policy, group) in Dictionary(grouping: present.joined(), by: \.restartPolicy) {
      try await site.docker.run(
        ["update", "--restart=\(policy)"] + group.map(\.id), to: "restore Docker's restart policies")
    }
    let running = present.map { $0.filter(\.wasRunning) }.filter { !$0.isEmpty }
    // A container that cannot start must not keep the others down. It is reported below.
    for group in running {
      try? await start(group)
      let awaited = group.filter { $0.isAwaitedHealthy == true && $0.health == .healthy }
      if !awaited.isEmpty { _ = try await firstFailure(among: awaited) }
    }
    if let name = try await firstFailure(among: running.joined().filter { $0.health != .restarting }) {
      let look = "'\(DockerClient.command) start \(name)' and its logs"
      return ("Docker's \(name) does not run as before (see \(look)); Docker has its containers back", false)
    }
    let gone = record.containers.filter { known in known.wasRunning && !present.joined().contains { $0.id == known.id }
    }
    guard gone.isEmpty else {
      return ("Docker no longer has \(gone.map(\.name).joined(separator: ", ")); create that again", false)
    }
    return (running.isEmpty ? "Docker's containers are stopped, as before" : "Docker's containers run as before", true)
  }

  private func start(_ containers: [TakeoverRecord.Container]) async throws {
    try await site.docker.run(["start"] + containers.map(\.id), to: "start Docker's containers")
  }

  /// Waits until all containers have stayed up for a moment, and those that were healthy are healthy again.
  /// - Returns: the name of a container that did not stay up or become healthy, if any.
  private func firstFailure(among expected: [TakeoverRecord.Container]) async throws -> String? {
    let clock = ContinuousClock()
    let deadline = clock.now + Self.timeout
    var starts = 1
    var lastStart: [String: (time: String, seen: ContinuousClock.Instant)] = [:]
    while true {
      let now = try await site.docker.containers().indexed(by: \.id)
      for container in expected {
        let time = now[container.id]?.startedAt ?? ""
        if lastStart[container.id]?.time != time { lastStart[container.id] = (time, clock.now) }
      }
      let exited = expected.filter { now[$0.id]?.isRunning != true }
      let unsettled = expected.filter { container in
        let health = now[container.id]?.health
        let isNew = lastStart[container.id].map { clock.now < $0.seen + Self.stableTime } ?? true
        return isNew || health == .restarting || container.health == .healthy && health != .healthy
      }
      guard let first = (exited + unsettled).first else { return nil }
      if clock.now > deadline || !exited.isEmpty && starts == Self.mostStarts { return first.name }
      // Poll, because Docker has no call that waits for health.
      try await clock.sleep(for: .seconds(1))
      if exited.isEmpty { continue }
      // Retry, because a proxy exits if it cannot resolve the name of another project's container that is not up yet.
      starts += 1
      try? await start(exited)
    }
  }
}
