import ClusterModel
import Logging

/// The steps in the life of a container that take both the reconcilers and the runtime, each in its order.
struct ContainerLifecycle: Sendable {
  let runtime: any ContainerRuntime
  let reconcilers: ReconcilerList
  let logger: Logger

  /// Call `remove` after a failure, too.
  func create(_ request: ContainerRequest) async throws -> CreatedContainer {
    try await reconcilers.prepare(request) { try await runtime.create(request.container, with: $0) }
  }

  /// - Returns: the pid of its process.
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

  /// - Returns: how it ended, if it ran.
  func stop(_ container: TaskContainer) async throws -> ExitStatus? {
    do { try await reconcilers.transition(container, to: .stopping) } catch  where !Task.isCancelled {
      // The container gets its grace period all the same.
      logger.warning("container.drain-failed", metadata: ["container": "\(container.id)", "error": "\(error)"])
    }
    return try await runtime.stop(container)
  }

  func remove(_ container: TaskContainer) async throws {
    try await reconcilers.transition(container, to: .removing)
    try await runtime.remove(container.id)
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
