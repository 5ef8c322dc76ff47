import ClusterModel
import ClusterStore
import Consensus
import NodeMembership
import Raft
import ServiceLifecycle

/// Asks `RoleWatch` to check this node's role if the store no longer lists it as a manager, or if there is no leader.
struct RecordWatch: Service {
  let node: NodeID
  let store: ClusterStore
  let log: RaftMember
  let doubts: Doubts

  /// The polling interval. Polling is needed because no event reports a missing leader. A check reads only memory.
  private static let interval = Duration.milliseconds(500)
  /// How long the cluster must have no leader before a role check is requested. An election takes much less time.
  private static let silence = Duration.seconds(3)
  /// The minimum time between role checks while there is no leader. The other managers may be unable to answer.
  private static let patience = Duration.seconds(30)

  func run() async throws {
    try? await cancelWhenGracefulShutdown {
      var silentSince: ContinuousClock.Instant?
      var askedAt: ContinuousClock.Instant?
      while true {
        try await ContinuousClock().tick(every: Self.interval)
        let (now, overview) = (ContinuousClock.now, log.overview)
        if let own = store.view.node(node), !own.isLastingManager { doubts.raise() }
        guard overview.leader == .none else {
          silentSince = nil
          continue
        }
        let since = silentSince ?? now
        silentSince = since
        if now - since >= Self.silence, askedAt.map({ now - $0 >= Self.patience }) ?? true {
          askedAt = now
          doubts.raise()
        }
      }
    }
  }
}
