import ClusterModel
import FoundationEssentials
import Logging

/// Creates, starts, stops and removes containers, by calling the reconcilers and the runtime in the right order.
struct ContainerLifecycle: Sendable {
  let runtime: any ContainerRuntime
  let reconcilers: ReconcilerList
  let warnings: TaskWarnings
  let logger: Logger

  /// Prepares and creates the container. Call `remove` afterwards even if this fails.
  func create(_ request: ContainerRequest) async throws -> CreatedContainer {
    var request = request
    request.container.task.spec.container.mounts.removeAll(where: Self.isMissingTimeZone)
    return try await reconcilers.prepare(request) { [request] in try await runtime.create(request.container, with: $0) }
  }

  /// Many Compose files mount these two files, and Debian 13 has no `/etc/timezone`. Docker creates a directory of that
  /// name on the host, and then cannot mount it over the image's file. Without the mount, the image's own file applies.
  private static func isMissingTimeZone(_ mount: Mount) -> Bool {
    guard mount.kind == .bind, ["/etc/timezone", "/etc/localtime"].contains(mount.source) else { return false }
    var isDirectory = false
    return !FileManager.default.fileExists(atPath: mount.source, isDirectory: &isDirectory) || isDirectory
  }

  func fetch(_ request: ImageRequest, for service: ServiceID) async throws {
    try await runtime.fetch(request, for: service, login: await reconcilers.login(for: request.reference))
  }

  func start(_ container: TaskContainer, isPublished: Bool) async throws -> Int {
    guard isPublished else { return try await runtime.start(container) }
    async let announced: Void = reconcilers.transition(container, to: .starting)
    let pid = try await runtime.start(container)
    try await announced
    try await reconcilers.transition(container, to: .serving)
    return pid
  }

  func publish(_ container: TaskContainer, _ isPublished: Bool) async throws {
    try await reconcilers.transition(container, to: isPublished ? .serving : .notServing)
  }

  /// Drains the container, runs its `pre_stop` hooks, and stops it.
  /// - Returns: the exit status, if the process ran.
  func stop(_ container: TaskContainer) async throws -> ExitStatus? {
    do { try await reconcilers.transition(container, to: .stopping) } catch  where !Task.isCancelled {
      // Only log the failure, so that the container still gets its grace period.
      logger.warning("container.drain-failed", metadata: ["container": "\(container.id)", "error": "\(error)"])
    }
    await runPreStop(container)
    return try await runtime.stop(container)
  }

  /// Runs the hooks in their order, until one fails.
  /// - Returns: the reason why a hook failed; nil if all hooks succeeded.
  func run(_ hooks: [LifecycleHook], in container: TaskContainer) async throws -> String? {
    for (index, hook) in hooks.enumerated() {
      let outcome = try await runtime.run(hook, in: container)
      if !outcome.isSuccess { return "hook \(index + 1) failed: \(outcome.output)" }
    }
    return nil
  }

  /// Runs the `pre_stop` hooks with a time limit. A hook that fails or hangs must not hold up an update, a drain or a
  /// shutdown.
  private func runPreStop(_ container: TaskContainer) async {
    let spec = container.task.spec.container
    if spec.options.preStop.isEmpty || container.task.control.kills { return }
    let limit = max(spec.stopGrace, .seconds(60))
    let failure: String?
    do { failure = try await withDeadline(limit) { try await run(spec.options.preStop, in: container) } } catch {
      failure = error is DeadlineExceeded ? "hooks took longer than \(DurationText.format(limit))" : "failed: \(error)"
    }
    if let failure { warnings.add("pre_stop \(failure)", to: container.task.id) }
  }

  func remove(_ container: TaskContainer) async throws {
    try await reconcilers.transition(container, to: .removing)
    try await runtime.remove(container.id)
    if !container.task.retainsFiles { try await runtime.removeFiles(of: container.task.filesID) }
    try await reconcilers.release(container.id)
  }

  func restore(_ running: [AdoptedContainer]) async throws {
    let broken = try await reconcilers.restore(running)
    for var container in running.map(\.container) where broken.contains(container.id) {
      container.task.spec.container.stopGrace = .zero
      _ = try? await runtime.stop(container)
    }
  }

  func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {
    try await runtime.sweep(wanted)
    try await reconcilers.sweep(wanted)
  }
}
