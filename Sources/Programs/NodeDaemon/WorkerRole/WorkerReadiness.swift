import ClusterModel
import ClusterSecurity
import Logging
import ServiceLifecycle
import WarrenAPI
import Worker

/// Reports that the worker is ready, once it has a session or has waited briefly for one.
struct WorkerReadiness: Service {
  /// How long to wait for a session. The wait is short because a worker must also run when no manager is reachable.
  private static let patience = Duration.seconds(3)

  let agent: Agent
  let session: NetworkSession
  let identity: NodeIdentity
  let isNew: Bool
  let console: Console
  let logger: Logger

  func run() async throws {
    do {
      try await cancelWhenGracefulShutdown { try await untilConnected() }
    } catch  where Task.isShuttingDownGracefully {
      return
    }
    let manager = await agent.isConnected ? await session.manager : nil
    console.write(Self.message(identity, isNew: isNew, manager: manager))
    logger.info("daemon.ready", metadata: ["manager": "\(manager ?? "none")"])
    Memory.trim()
    if manager == nil {
      do { try await cancelWhenGracefulShutdown { try await reportFailuresUntilConnected() } } catch { return }
    }
    SystemdNotifier.ready()
    try? await gracefulShutdown()
  }

  static func message(_ identity: NodeIdentity, isNew: Bool, manager: String?) -> String {
    """
    ✓ \(isNew ? "Worker joined the cluster" : "Worker resumed"): \(identity.node)
      Cluster ID: \(identity.cluster)
      Node ID: \(identity.node)
      Manager: \(manager ?? "none is reachable; local tasks keep running, and the worker retries")

    """
  }

  /// Copies connection errors to the systemd unit's status, which both `systemctl status` and `--detach` display.
  private func reportFailuresUntilConnected() async throws {
    while await !agent.isConnected {
      let failure = await session.lastFailure.map { " (last error: \(SafeText.singleLine($0).clipped(toBytes: 2048)))" }
      SystemdNotifier.ready("started, but has reached no manager or no containerd\(failure ?? "")")
      try await Task.sleep(for: .seconds(1))
    }
  }

  private func untilConnected() async throws {
    // Polling is good enough here, because the wait lasts a few iterations and happens once per process.
    let end = ContinuousClock.now + Self.patience
    while ContinuousClock.now < end, await !agent.isConnected { try await Task.sleep(for: .milliseconds(10)) }
  }
}
