package import ClusterModel

/// Decides when a silent peer counts as dead, so that its connections are reset. Until then the connections just stall.
/// This type does no I/O.
///
/// Ticks are counted rather than time, so a pause of this node does not count against a peer.
package struct PeerLoss: Sendable {
  /// The ticks of silence after which a peer is lost: 15 to 20 s, with a tick every 5 s.
  private static let limit = 4
  /// For how many ticks a suspect peer's connections are checked. One check is not enough, because a rebooted node
  /// answers only once the task's link is up.
  private static let checkTicks = 4

  private var silentTicks: [NodeID: Int] = [:]
  private var blocks: [NodeID: [IPv4Subnet]] = [:]
  /// The peers whose last probe listed containers.
  private var occupied: Set<NodeID> = []
  private var checksLeft: [NodeID: Int] = [:]
  package private(set) var lost: Set<NodeID> = []

  package init() {}

  /// The blocks of peers that may have rebooted, and so may have forgotten their connections.
  package var suspectBlocks: [IPv4Subnet] { checksLeft.keys.flatMap { blocks[$0] ?? [] } }

  /// - Returns: whether a peer has just reached the limit of silence, so that `update` must be called.
  package mutating func tick() -> Bool {
    silentTicks = silentTicks.mapValues { $0 + 1 }
    checksLeft = checksLeft.compactMapValues { $0 > 0 ? $0 - 1 : nil }
    return silentTicks.values.contains(Self.limit)
  }

  /// - Returns: the blocks of the peers that have just been lost or removed.
  package mutating func update(_ health: [NodeID: PeerHealth], in router: ServiceRouter) -> [IPv4Subnet] {
    let wanted = router.wantedPeers
    // Give up on a silent peer that is no longer needed: it gets no more probes, and the managers consider its tasks
    // lost.
    let abandoned = Set(silentTicks.keys).subtracting(wanted)
    let silent = wanted.filter { health[$0]?.isSilent == true }
    // A quick reboot may fall between two probes, so also suspect a peer that suddenly reports no containers.
    let wereOccupied = exchange(&occupied, with: wanted.filter { health[$0]?.tasks?.owners.isEmpty == false })
    let suspects = Set(silentTicks.keys).subtracting(silent).union(wereOccupied.subtracting(occupied))
    for peer in suspects { checksLeft[peer] = Self.checkTicks }
    silentTicks = Dictionary(uniqueKeysWithValues: silent.map { ($0, silentTicks[$0] ?? 0) })
    let before = exchange(&lost, with: Set(silentTicks.filter { $0.value >= Self.limit }.keys))
    let known = exchange(&blocks, with: router.peers.mapValues(\.blocks))
    let removed = Set(known.keys).subtracting(blocks.keys)
    return lost.union(abandoned).union(removed).subtracting(before).flatMap { known[$0] ?? [] }
  }
}
