package import ClusterModel
import Containerd
import HealthProbes
import HostNetwork
import OCI

extension ContainerdRuntime {
  package func probe(_ container: TaskContainer, _ check: HealthCheck, for role: Checkup.Role) async throws
    -> ProbeOutcome
  {
    while true {
      let frozen = try await containerStore.freezer.frozenTime(of: container.id)
      let outcome = try await probeOnce(container, check, for: role)
      if outcome.isSuccess { return outcome }
      // If the container was frozen during the probe, the failure says nothing about its health, so probe again.
      if try await containerStore.freezer.frozenTime(of: container.id) == frozen { return outcome }
    }
  }

  private func probeOnce(
    _ container: TaskContainer, _ check: HealthCheck, for role: Checkup.Role
  ) async throws -> ProbeOutcome {
    if case .exec(let command) = check.probe {
      return try await probe(container, command, as: "\(role)", within: check.timeout)
    }
    guard let question = NetworkProbe.Question(check.probe) else {
      return ProbeOutcome(isSuccess: false, output: "this node does not know this check")
    }
    let isShared = container.task.spec.network == .host
    let isPublished = container.task.spec.bridgedPorts.contains {
      $0.transport == .tcp && $0.containerPort == question.port
    }
    // Probe the container's address, as clients would, and then loopback. A readiness probe of a published port skips
    // loopback, because clients could not reach a process that listens only there.
    let loopback = role == .readiness && isPublished ? [] : ["127.0.0.1", "::1"]
    let addresses = ([container.task.status.address] + loopback).filter { !$0.isEmpty }
    return try await NetworkProbe().run(
      question, in: isShared ? nil : network.namespacePath(container.id), at: addresses, timeout: check.timeout)
  }

  private func probe(
    _ container: TaskContainer, _ arguments: [String], as name: String, within limit: Duration
  ) async throws -> ProbeOutcome {
    // Checks must not pile up in a container that is too slow to end them. This waits only after a timeout.
    let deadline = ContinuousClock.now + limit
    while containerStore.isRunning(name, in: container.id) {
      if .now > deadline { return ProbeOutcome(isSuccess: false, output: "the previous check has not ended yet") }
      try await Task.sleep(for: .milliseconds(20))
    }
    let command = ExecCommand(arguments: arguments)
    let output: AsyncThrowingStream<ExecOutput, any Error>
    do {
      try await checkStarts.enter()
      defer { checkStarts.leave() }
      output = try await start(command, as: name, in: container)
    } catch let error as WarrenError where !isAbsence(error) {
      var outcome = ProbeOutcome(isSuccess: false, output: ProbeOutcome.line("could not start: \(error.message)"))
      outcome.hasStarted = false
      return outcome
    }
    // Start the timeout only after the command has started, because starting a command is slow on a busy node.
    do {
      return try await withDeadline(limit) { try await outcome(of: command, output) }
    } catch is DeadlineExceeded {
      // Check that containerd answers. If it hangs, this call throws, and the probe is not counted as a failure.
      _ = try await client.version(timeout: .seconds(2))
      return ProbeOutcome(isSuccess: false, output: "\(arguments[0]) took longer than \(limit)")
    }
  }
}

extension PreparedImage {
  /// Docker's `HEALTHCHECK`, with its defaults (https://docs.docker.com/reference/dockerfile/#healthcheck); nil when
  /// there is none.
  var healthCheck: HealthCheck? {
    guard let test = config.healthcheck?.test, let kind = test.first else { return nil }
    let command: [String]
    switch kind {
    case "CMD": command = Array(test.dropFirst())
    case "CMD-SHELL": command = ["/bin/sh", "-c", test.dropFirst().joined(separator: " ")]
    default: return nil
    }
    var check = HealthCheck(.exec(command))
    func time(_ nanoseconds: Int64?, or usual: Duration) -> Duration {
      nanoseconds.flatMap { $0 > 0 ? .nanoseconds($0) : nil } ?? usual
    }
    check.interval = time(config.healthcheck?.interval, or: .seconds(30))
    check.timeout = time(config.healthcheck?.timeout, or: .seconds(30))
    check.startPeriod = time(config.healthcheck?.startPeriod, or: .zero)
    check.startInterval = time(config.healthcheck?.startInterval, or: .seconds(5))
    check.retries = config.healthcheck?.retries.flatMap { $0 > 0 ? $0 : nil } ?? 3
    // Silently ignore an invalid check, because it comes from the image and not from the user.
    return (try? check.validate("image")) == nil ? nil : check
  }
}
