import Consensus
import ServiceLifecycle

/// Hands the leadership to another manager as soon as this manager is asked to stop.
struct HandOver: Service {
  let log: RaftMember

  func run() async throws {
    try? await gracefulShutdown()
    await log.handLeadershipOver()
  }
}
