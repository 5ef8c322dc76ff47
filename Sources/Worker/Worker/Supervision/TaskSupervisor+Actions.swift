import ClusterModel
import Logging
import NIOConcurrencyHelpers

/// The actions that call the runtime. Each reports its result to the task's state machine as an event.
extension TaskSupervisor {
  func create(_ container: TaskContainer) async {
    do {
      try await around.awaitPredecessors(container.task) { self.send(.progress($0)) }
      try await around.awaitDependencies(container.task) { self.send(.progress($0)) }
      let owner = try await awaitNetworkOwner(of: container.task)
      if owner == nil, case let name = container.task.spec.networkOf, !name.isEmpty {
        return send(.rejected(message: "service \(name), whose network it shares, does not run on this node"))
      }
      joined.withLockedValue { $0 = owner?.id }
      var request = ContainerRequest(container: container) { self.send(.progress($0)) }
      request.inputs.networkOwner = owner
      send(.created(try await around.lifecycle.create(request)))
    } catch {
      warn("task.create-failed", container, error)
      let event = await failure(error)
      await waitForRoom()
      send(event)
    }
  }

  /// Waits while the disk is full. Further attempts to start the container would fail, and reporting those failures
  /// would use up the space that remains for the Raft log.
  private func waitForRoom() async {
    while await around.runtime.isDiskFull() {
      send(.progress(Self.diskFullMessage))
      guard (try? await around.clock.sleep(for: .seconds(2))) != nil else { return }
    }
  }

  private static let diskFullMessage = "waiting for room on the node's disk; see: warren df"

  func fetch(_ request: ImageRequest) async {
    await persistently("image.fetch-interrupted") { [self] in
      do {
        try await around.lifecycle.fetch(request, for: firstTask.serviceID)
        send(.fetched(ImageFetch(request)))
      } catch  where !around.runtime.isAbsence(error) && !Task.isCancelled {
        send(.fetched(ImageFetch(request, failure: WarrenError.message(of: error))))
      }
    }
  }

  /// Waits for the container whose network namespace the task joins. Returns nil if the task needs none, or if none
  /// runs within two minutes.
  private func awaitNetworkOwner(of task: ClusterTask) async throws -> TaskContainer? {
    for _ in 0..<(task.spec.networkOf.isEmpty ? 0 : 600) {
      if let owner = await around.networkOwner(task) { return owner }
      send(.progress("waiting for \(task.spec.networkOf), whose network it shares"))
      try await around.clock.sleep(for: .milliseconds(200))
    }
    return nil
  }

  /// Stops a container that shares another container's network namespace, once that other container exits or is
  /// replaced. The namespace is then disconnected. The restart policy decides whether the task starts again.
  private func stopWithNetworkOwner(_ container: TaskContainer) async {
    var known = joined.withLockedValue { $0 }
    while (try? await around.clock.sleep(for: .seconds(1))) != nil {
      let owner = await around.networkOwner(container.task)?.id
      known = known ?? owner
      if owner == nil || owner != known {
        let reason = "stopped with \(container.task.spec.networkOf), whose network it shares"
        return send(.broken(attempt: container.attempt, cause: .other, reason: reason))
      }
    }
  }

  func start(_ container: TaskContainer, isPublished: Bool) async {
    do {
      let pid = try await around.lifecycle.start(container, isPublished: isPublished)
      around.logger.info("task.started", metadata: metadata(container, ["pid": "\(pid)"]))
      send(.started(pid: pid))
    } catch {
      warn("task.start-failed", container, error)
      send(await failure(error))
    }
  }

  func runPostStart(_ container: TaskContainer) async {
    await persistently("task.hook-interrupted") { [self] in
      let failure = try await around.lifecycle.run(container.task.spec.container.options.postStart, in: container)
      send(.postStartEnded(attempt: container.attempt, failure: failure))
    }
  }

  /// Converts an error from creating or starting a container into an event. An unreachable engine or a full disk gives
  /// `interrupted`, which does not count as a failure of the container.
  private func failure(_ error: any Error) async -> TaskMachine.Event {
    let message = WarrenError.message(of: error)
    if around.runtime.isUnsuitable(error) { return .rejected(message: message) }
    if await around.runtime.isDiskFull() { return .interrupted(message: "the node's disk is full; \(message)") }
    return around.runtime.isAbsence(error) ? .interrupted(message: message) : .failed(message: message)
  }

  func watch(_ container: TaskContainer) async {
    let follower = container.task.spec.networkOf.isEmpty ? nil : Task { await stopWithNetworkOwner(container) }
    defer { follower?.cancel() }
    do {
      let exit = try await around.runtime.exit(of: container)
      around.logger.info(
        "task.exited", metadata: metadata(container, ["code": "\(exit.code)", "reason": "\(exit.reason)"]))
      send(.exited(exit))
    } catch {
      if Task.isCancelled { return }
      warn("task.lost", container, error)
      send(.exited(ExitStatus(code: -1, cause: .other, reason: WarrenError.message(of: error), at: around.now())))
    }
  }

  func publish(_ container: TaskContainer, _ isPublished: Bool) async {
    if await persistently("task.publish-failed", { try await self.around.lifecycle.publish(container, isPublished) }) {
      around.logger.info(isPublished ? "task.ready" : "task.not-ready", metadata: metadata(container, [:]))
    }
  }

  func probe(_ container: TaskContainer, _ role: Checkup.Role, _ check: HealthCheck, after delay: Duration)
    async
  {
    if delay > .zero, (try? await around.clock.sleep(for: delay)) == nil { return }
    var outcome: ProbeOutcome?
    do { outcome = try await around.runtime.probe(container, check, for: role) } catch {
      if Task.isCancelled { return }
      warn("task.probe-failed", container, error)
    }
    if let failure = outcome, !failure.isSuccess {
      outcome?.lastLines = await around.runtime.lastLines(of: id)
      around.logger.debug(
        "task.unwell", metadata: metadata(container, ["check": "\(role)", "output": "\(failure.output)"]))
    }
    send(.probed(role, attempt: container.attempt, outcome))
  }

  func stop(_ container: TaskContainer) async {
    var backoff = ExponentialBackoff(Self.pauses)
    while !Task.isCancelled {
      do {
        return send(.stopped(try await around.lifecycle.stop(container)))
      } catch {
        if Task.isCancelled { return }
        warn("task.stop-failed", container, error)
        // If the engine is only unreachable, retry. Going on to the removal would kill the container without its grace
        // period.
        guard around.runtime.isAbsence(error) else { return send(.stopped(nil)) }
        try? await around.clock.sleep(for: backoff.next())
      }
    }
  }

  func remove(_ container: TaskContainer) async {
    if await persistently("container.remove-failed", { try await self.around.lifecycle.remove(container) }) {
      send(.removed(lastLines: await around.runtime.lastLines(of: id)))
    }
  }

  private func metadata(_ container: TaskContainer, _ more: Logger.Metadata) -> Logger.Metadata {
    more.merging(["task": "\(id)", "name": "\(container.task.displayName)", "attempt": "\(container.attempt)"]) {
      own, _ in own
    }
  }

  private func warn(_ event: Logger.Message, _ container: TaskContainer, _ error: any Error) {
    around.logger.warning(event, metadata: metadata(container, ["error": "\(error)"]))
  }
}
