package import ClusterModel

/// Decides when a silent peer counts as dead, so that its connections are reset. A pause only delays them. Pure.
///
/// It counts ticks rather than time, so a pause of this node does not count against a peer.
package struct PeerLoss: Sendable {
  /// 15 to 20 s, with a tick every 5 s.
  private static let limit = 4

  private var silentTicks: [NodeID: Int] = [:]
  private var blocks: [NodeID: [IPv4Subnet]] = [:]
  package private(set) var lost: Set<NodeID> = []

  package init() {}

  /// - Returns: whether `update` has news.
  package mutating func tick() -> Bool {
    silentTicks = silentTicks.mapValues { $0 + 1 }
    return silentTicks.values.contains(Self.limit)
  }

  /// - Returns: the blocks of the peers that have just been lost or removed.
  package mutating func update(_ health: [NodeID: PeerHealth], in router: ServiceRouter) -> [IPv4Subnet] {
    let wanted = router.wantedPeers
    // Such a peer is no longer probed, and the managers have given up its tasks.
    let abandoned = Set(silentTicks.keys).subtracting(wanted)
    let silent = wanted.filter { health[$0]?.isSilent == true }
    silentTicks = Dictionary(uniqueKeysWithValues: silent.map { ($0, silentTicks[$0] ?? 0) })
    let before = exchange(&lost, with: Set(silentTicks.filter { $0.value >= Self.limit }.keys))
    let known = exchange(&blocks, with: router.peers.mapValues(\.blocks))
    let removed = Set(known.keys).subtracting(blocks.keys)
    return lost.union(abandoned).union(removed).subtracting(before).flatMap { known[$0] ?? [] }
  }
}
