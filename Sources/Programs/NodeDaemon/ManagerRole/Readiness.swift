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

  /// Repeats `call` until it succeeds, retrying timeouts and authentication failures. After a timeout, the other
  /// managers may answer next time. If this node was demoted or removed, `RoleWatch` ends the daemon.
  static func untilAnswered(_ call: () async throws -> Void) async throws {
    while true {
      do { return try await call() } catch let error as WarrenError
        where [.deadlineExceeded, .unauthenticated].contains(error.code)
      {
        // Avoids a busy loop when the call fails at once. While there is no leader, the call itself waits.
        try await Task.sleep(for: .milliseconds(100))
      }
    }
  }

  /// Logs a warning and notifies systemd if the daemon is not ready after ten seconds. A joining manager becomes ready
  /// only after another manager has connected to it.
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
