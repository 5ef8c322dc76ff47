package import ClusterModel

/// Decides when a silent peer counts as dead, so that its stalled connections can be reset. It does no I/O.
///
/// It counts ticks rather than elapsed time, so that a pause of this node does not make its peers look dead.
package struct PeerLoss: Sendable {
  /// The ticks of silence after which a peer is lost: 15 to 20 s, with a tick every 5 s.
  private static let limit = 4
  /// The number of ticks for which connections are checked after a peer may have rebooted. One check is not enough,
  /// because a rebooted node answers only once the task's network interface is up again.
  private static let checkTicks = 4

  private var silentTicks: [NodeID: Int] = [:]
  private var blocks: [NodeID: [IPv4Subnet]] = [:]
  /// The peers whose last probe listed containers.
  private var occupied: Set<NodeID> = []
  private var checksLeft: [NodeID: Int] = [:]
  package private(set) var lost: Set<NodeID> = []

  package init() {}

  /// The address blocks of peers that may have rebooted, and so may have lost their TCP connections.
  package var suspectBlocks: [IPv4Subnet] { checksLeft.keys.flatMap { blocks[$0] ?? [] } }

  /// - Returns: whether a peer has just been silent long enough to count as dead. If so, call `update`.
  package mutating func tick() -> Bool {
    silentTicks = silentTicks.mapValues { $0 + 1 }
    checksLeft = checksLeft.compactMapValues { $0 > 0 ? $0 - 1 : nil }
    return silentTicks.values.contains(Self.limit)
  }

  /// - Returns: the address blocks of the peers that have just been declared dead or removed from the cluster.
  package mutating func update(_ health: [NodeID: PeerHealth], in router: ServiceRouter) -> [IPv4Subnet] {
    let wanted = router.wantedPeers
    // A silent peer that this node no longer needs counts as dead at once. It gets no more probes, and the managers
    // consider its tasks lost.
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
