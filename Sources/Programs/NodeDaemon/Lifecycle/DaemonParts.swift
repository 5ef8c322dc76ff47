import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle

/// What a daemon is made of, while it runs.
enum DaemonParts {
  /// Runs them, in the order in which they start, until they have stopped: in the opposite one, at a signal, or when
  /// the node is something else.
  ///
  /// One that does not stop is left behind. What matters is on disk as soon as it is so, and whoever stops a daemon, or
  /// has made something else of its node, waits for what comes next.
  /// - Parameter patience: from when they were asked to stop; longer while a node that was removed stops its
  ///   containers.
  /// - Throws: what the first of them to fail has failed with.
  static func run(_ parts: [any Service], patience: Duration = .seconds(15), logger: Logger) async throws {
    let state = NIOLockedValueBox(State())
    // Nil when the time is up.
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
    // Below this level the group prints whole values of services.
    var groupLogger = logger
    groupLogger.logLevel = max(logger.logLevel, .info)
    let group = ServiceGroup(
      configuration: .init(
        services: (parts + [asked]).map {
          .init(
            service: Part(service: $0, state: state),
            successTerminationBehavior: $0 is RoleWatch || $0 is StopOnSignal ? .gracefullyShutdownGroup : .cancelGroup)
        }, logger: groupLogger))
    // Not a child, which would be waited for.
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

  /// One of them, which is known by its name.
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

  /// The first to be told to stop, since it started last.
  private struct WhenAsked: Service {
    let then: @Sendable () -> Void

    func run() async throws {
      try? await gracefulShutdown()
      then()
    }
  }
}
