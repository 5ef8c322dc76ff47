import ClusterModel
import ClusterStore

/// What an operation works with during one leadership.
struct OperationContext: Sendable {
  let store: ClusterStore
  let term: UInt64
  let nodes: VolumeCopier
  let activity: OperationActivity
  var clock: any Clock<Duration> = .continuous
  var backups = RestoreSources(sealer: .unavailable)
  var sealer = SecretSealer.unavailable
  /// Returns once the primary of a group with a promotion has no lease, and can get none.
  var revokeLeases: @Sendable (StandbyGroup) async throws -> Void

  /// For what no watch reports: sessions of nodes, and readers of exports.
  static let pollInterval = Duration.milliseconds(100)

  /// A deposed leader's writes are refused.
  func update<Result: Sendable>(_ body: (inout StoreTransaction) throws -> Result) async throws -> Result {
    try await store.update(in: term, body)
  }

  func pause() async throws { try await clock.sleep(for: Self.pollInterval) }

  /// Whether the node has no session, but is not yet known to be down. After a change of leader that is every node.
  func isReconnecting(_ node: NodeID) -> Bool { !nodes.isConnected(node) && store.view.node(node)?.state == .ready }

  /// Locks volumes for an operation, and waits until their users have stopped.
  /// - Parameter choose: finds the volumes, in the transaction that locks them.
  func lockVolumes(
    for id: OperationID, action: String, isNewAttempt: Bool = true, choose: (StoreView) throws -> [ClusterVolume]
  ) async throws -> [ClusterVolume] {
    // The operation's id lets any leader find the lock. The rest keeps the directories of two attempts apart.
    let prefix = "\(id)-\(VolumeID.random().rawValue.prefix(8))"
    let ids = try await update { transaction in
      let volumes = try choose(transaction.view)
      try transaction.advance(id) {
        $0.step = .stopping
        if isNewAttempt { $0.attempts += 1 }
        $0.volumes = volumes.map(\.name)
      }
      try transaction.lock(volumes, action: action, prefix: prefix, term: term, now: store.now())
      return volumes.map(\.id)
    }
    return try await store.stoppedVolumes(ids, lockedWith: prefix)
  }
}
