import ClusterModel
import Logging
import ServiceLifecycle
import WarrenAPI

/// Reports that the daemon is ready, once a call over its own socket has been answered.
struct Readiness: Service {
  let socket: String
  let message: String
  /// Where other managers reach this one.
  let raftAddress: HostPort
  let console: Console
  let logger: Logger
  /// Returns whether the worker has a session. Readiness waits only briefly for the session, because a manager can
  /// serve without containerd.
  let workerIsConnected: @Sendable () async -> Bool

  func run() async throws {
    do {
      try await cancelWhenGracefulShutdown { try await untilServing() }
    } catch  where Task.isShuttingDownGracefully {
      return
    }
    SystemdNotifier.ready()
    console.write(message)
    logger.info("daemon.ready", metadata: ["socket": "\(socket)"])
    Memory.trim()
    try? await gracefulShutdown()
  }

  /// Repeats `call` until it is answered. A timeout is retried because the other managers may answer next time. An
  /// authentication failure is retried because `RoleWatch` handles a node that was demoted or removed.
  static func untilAnswered(_ call: () async throws -> Void) async throws {
    while true {
      do { return try await call() } catch let error as WarrenError
        where [.deadlineExceeded, .unauthenticated].contains(error.code)
      {
        // The call itself waits for a leader. This pause keeps immediate refusals from causing a busy loop.
        try await Task.sleep(for: .milliseconds(100))
      }
    }
  }

  /// Reports after ten seconds that no other manager has connected. A joining manager is not ready until another
  /// manager connects.
  private func sayWhatIsMissing() async {
    guard (try? await Task.sleep(for: .seconds(10))) != nil else { return }
    SystemdNotifier.ready("started, but the other managers have not reached it at \(raftAddress)")
    logger.warning(
      "daemon.not-ready", metadata: ["waits_for": "the other managers", "they_look_for_it_at": "\(raftAddress)"])
  }

  private func untilServing() async throws {
    async let _ = sayWhatIsMissing()
    try await WarrenClient.connected(to: socket, patience: .seconds(3600)) { client in
      try await Self.untilAnswered { _ = try await client.call { try await $0.getClusterInfo(.init()) } }
    }
    // Polling is good enough here, because the wait lasts a few iterations and happens once per process.
    let patience = ContinuousClock.now + .milliseconds(700)
    while ContinuousClock.now < patience, await !workerIsConnected() { try await Task.sleep(for: .milliseconds(10)) }
  }
}
