import ClusterModel

/// Stops the services of a takeover in Swarm, and notices when they run again. Each step can be repeated.
struct SwarmControl {
  let swarm: Swarm
  let records: TakeoverRecords

  /// Throws if Swarm has changed a service since the plan was made, or has replaced a task that has data. The new task
  /// may have other volumes than those that were copied.
  func requireUnchanged(_ planned: [SwarmService]) async throws {
    let live = try await swarm.services().indexed(by: \.name)
    for service in planned where live[service.name]?.spec.isChangedByTakeover != true {
      let tasks = live[service.name]?.tasks.map(\.id) ?? []
      let hasSameTasks = service.tasks.allSatisfy { !$0.hasData || !$0.isRunning || tasks.contains($0.id) }
      if hasSameTasks, live[service.name]?.spec == service.spec { continue }
      throw WarrenError(
        .conflict,
        "Swarm has changed \(service.name) or replaced its task meanwhile; "
          + "stop any tool that updates it, such as swarm-cronjob, and try again")
    }
  }

  /// Returns once no container of the services runs, and their ports are free on all nodes.
  func stop(_ record: inout TakeoverRecord) async throws {
    let live = try await swarm.services().indexed(by: \.name)
    var services = record.swarm?.services ?? []
    // If the owner has deployed a service again, that spec is the one to restore.
    for (index, service) in services.enumerated() {
      guard let found = live[service.name], !found.spec.isChangedByTakeover else { continue }
      services[index].adoptSpec(of: found)
    }
    record.swarm?.services = services
    try await records.write(record)
    let stopping = services.filter { !$0.isLeftAlone }
    for service in stopping { try await swarm.update(service, to: service.spec.stopped()) }
    let grace = stopping.map { $0.container["StopGracePeriod"].number }.max() ?? 0
    let deadline = ContinuousClock.now + .nanoseconds(grace) + .seconds(120)
    for member in swarm.members {
      // Poll, because Docker has no call that waits for this.
      while let obstacle = try await leftover(of: stopping, on: member) {
        guard ContinuousClock.now < deadline else {
          throw WarrenError(.deadlineExceeded, "Swarm does not \(obstacle) on node \(member.node.id); see Docker's log")
        }
        try await Task.sleep(for: .milliseconds(200))
      }
    }
  }

  /// The next step that Swarm still has to take on the node, such as `stop web`; nil if none is left.
  private func leftover(of services: [SwarmService], on member: Swarm.Member) async throws -> String? {
    let format = #"{{.Label "com.docker.swarm.service.name"}}"#
    let running = try await member.docker.lines(["ps", "--format", format], to: "list Docker's containers")
    if let name = services.map(\.name).first(where: running.contains) { return "stop \(name)" }
    let ports = services.flatMap(\.ports)
    if ports.isEmpty { return nil }
    let script = #"ss -Hlntup | awk '/"docker/ { sub(/.*:/, "", $5); print $5 "/" $1 }'"#
    let held = try await member.docker.machine.script(script, to: "list the open ports")
    guard ports.contains(where: held.contains) else { return nil }
    // On a node without a task of the service, another container may have the same host port.
    let others = try await member.docker.containers().filter(\.isRunning).flatMap(\.ports)
      .map { "\($0.hostPort)/\($0.transport)" }
    return ports.first { held.contains($0) && !others.contains($0) }.map { "free port \($0)" }
  }

  /// The names of the stacks' services that the owner has deployed again since the takeover stopped them, or are new.
  func restartedServices(since record: TakeoverRecord) async throws -> [String] {
    let stopped = record.swarm?.services.filter { !$0.isLeftAlone }.map(\.name) ?? []
    return try await swarm.services().filter { service in
      guard service.stack.map(record.stacks.contains) == true else { return false }
      return stopped.contains(service.name)
        ? !service.spec.isChangedByTakeover || service.runningCount > 0 : service.isActive
    }.map(\.name)
  }
}

extension Swarm {
  /// Replaces the spec of a service.
  func update(_ service: SwarmService, to spec: SwarmSpec) async throws {
    let path = "services/\(service.id)"
    let what = "update Swarm's service \(service.name)"
    // Swarm's own changes of a service raise its version too, so a conflict is tried again.
    for attempt in 1... {
      let version = try DockerObject(json: await call(path, to: what))["Version"]["Index"].number
      do {
        try await call("\(path)/update?version=\(version)", posting: spec.json, to: what)
        return
      } catch is WarrenError where attempt < 4 {
        try await Task.sleep(for: .milliseconds(200))
      }
    }
  }
}
