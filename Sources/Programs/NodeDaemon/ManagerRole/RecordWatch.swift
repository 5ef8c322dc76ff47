import ClusterModel
import ClusterStore
import Consensus
import NodeMembership
import Raft
import ServiceLifecycle

/// Signals `Doubts` when this node may no longer be a manager: the store says so, or no leader has been heard from.
struct RecordWatch: Service {
  let node: NodeID
  let store: ClusterStore
  let log: RaftMember
  let doubts: Doubts

  /// The polling interval. A leader's absence is not an event, and each check reads only local memory.
  private static let interval = Duration.milliseconds(500)
  /// How long there must be no leader before `Doubts` is signalled. An election takes much less time.
  private static let silence = Duration.seconds(3)
  /// The pause between signals while there is no leader, since the other managers may be unable to answer too.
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
