import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle

/// Runs and stops the services that make up a daemon.
enum DaemonParts {
  /// Starts the parts in order, and stops them in reverse on a signal or a change of the node's role.
  ///
  /// The function returns even if a part does not stop in time, so that a shutdown or role change cannot hang. That is
  /// safe, because important state is always written to disk immediately.
  /// - Parameter patience: the timeout for stopping. A removed node gets extra time to stop its containers.
  /// - Throws: the error of the first part that failed.
  static func run(_ parts: [any Service], patience: Duration = .seconds(15), logger: Logger) async throws {
    let state = NIOLockedValueBox(State())
    // The stream yields the group's result, or nil if the parts did not stop in time.
    let (ends, end) = AsyncStream.makeStream(of: Result<Void, any Error>?.self)
    let watch = parts.lazy.compactMap { $0 as? RoleWatch }.first
    let asked = WhenAsked {
      logger.info("daemon.stopping")
      Task {
        try await Task.sleep(for: patience)
        if watch?.verdict == .removed { try await Task.sleep(for: RoleWatch.patience) }
        end.yield(nil)
      }
    }
    // Never log below the info level here, or `ServiceGroup` would dump the full contents of each service.
    var groupLogger = logger
    groupLogger.logLevel = max(logger.logLevel, .info)
    let group = ServiceGroup(
      configuration: .init(
        services: (parts + [asked]).map {
          .init(
            service: Part(service: $0, state: state),
            successTerminationBehavior: $0 is RoleWatch || $0 is StopOnSignal ? .gracefullyShutdownGroup : .cancelGroup)
        }, logger: groupLogger))
    // An unstructured task, because a child task would be awaited even if a part never stops.
    let life = Task { try await group.run() }
    Task { end.yield(await life.result) }
    for await result in ends {
      if let result { return try result.get() }
      let left = state.withLockedValue { $0 }
      logger.error(
        "daemon.parts-left", metadata: ["parts": "\(left.running.joined(separator: " "))", "after": "\(patience)"])
      if let failure = left.failure { throw failure }
      return
    }
  }

  private struct State {
    var running: [String] = []
    var failure: (any Error)?
  }

  /// Wraps a service to record whether it is still running and whether it has failed.
  private struct Part: Service {
    let service: any Service
    let state: NIOLockedValueBox<State>

    func run() async throws {
      let name = "\(type(of: service))"
      state.withLockedValue { $0.running.append(name) }
      defer {
        state.withLockedValue { state in state.running.firstIndex(of: name).map { _ = state.running.remove(at: $0) } }
      }
      do { try await service.run() } catch {
        state.withLockedValue { $0.failure = $0.failure ?? error }
        throw error
      }
    }
  }

  /// Calls `then` when the shutdown begins. This service starts last, so it is the first to be shut down.
  private struct WhenAsked: Service {
    let then: @Sendable () -> Void

    func run() async throws {
      try? await gracefulShutdown()
      then()
    }
  }
}
