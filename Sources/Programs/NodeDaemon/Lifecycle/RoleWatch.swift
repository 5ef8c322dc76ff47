import ClusterModel
import ClusterSecurity
import ClusterTLS
import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle
import Worker

/// Ends the daemon when the cluster has changed this node's role or membership. `run` returns when the node has another
/// role or another Raft member ID, or when it was removed and its tasks have stopped.
struct RoleWatch: Service {
  enum Verdict: Sendable, Equatable, CustomStringConvertible {
    case asBefore
    case becomes(NodeIdentity.Role)
    case removed

    var description: String {
      switch self {
      case .asBefore: "as before"
      case .becomes(let role): role.rawValue
      case .removed: "removed"
      }
    }
  }

  let identity: NodeIdentity
  let doubts: Doubts
  let renewal: CertificateRenewal
  let credentials: CurrentCredentials
  /// Nil for a node that runs no containers.
  let agent: Agent?
  let logger: Logger
  private let outcome = NIOLockedValueBox(Verdict.asBefore)

  /// The change that was found. Read this after `run` has returned.
  var verdict: Verdict { outcome.withLockedValue { $0 } }

  /// How long a removed node waits for its tasks to stop before it leaves anyway.
  static let patience = Duration.seconds(120)

  func run() async throws {
    try? await cancelWhenGracefulShutdown {
      try await firstToEnd(
        decide,
        {
          // A routine certificate renewal may be how the node first learns that its role has changed.
          for await renewed in credentials.replacements() where renewed.identity.role != identity.role {
            doubts.raise()
          }
        })
    }
    if verdict == .asBefore { try? await gracefulShutdown() }
    // Stop the containers even if the daemon is shutting down, because nothing would track them afterwards.
    if verdict == .removed, let agent, await !agent.dismiss(within: Self.patience) {
      logger.error("worker.tasks-left", metadata: ["node": "\(identity.node)"])
    }
  }

  private func decide() async throws {
    var backoff = ExponentialBackoff(.milliseconds(500)...(.seconds(5)))
    for await _ in doubts.raised {
      let verdict = await look()
      if verdict == .asBefore {
        // Back off: role-change signals may arrive many times a second, and each causes a call to a manager.
        try await Task.sleep(for: backoff.next())
        continue
      }
      outcome.withLockedValue { $0 = verdict }
      logger.notice("node.role-changed", metadata: ["node": "\(identity.node)", "now": "\(verdict)"])
      return
    }
  }

  func look() async -> Verdict {
    if let role = credentials.value?.identity.role, role != identity.role { return .becomes(role) }
    // A renewed certificate is the only reliable source of the node's current role.
    do { try await renewal.renewNow() } catch let error as WarrenError where error.reason == .nodeRemoved {
      return .removed
    } catch let error as WarrenError where error.reason == .memberReplaced {
      return .becomes(.manager)
    } catch {
      logger.debug("node.role-not-known", metadata: ["error": "\(error)"])
    }
    return credentials.value.flatMap { $0.identity.role == identity.role ? nil : .becomes($0.identity.role) }
      ?? .asBefore
  }
}
