/// Decides whether a node is fit to hold the floating address (a VRRP virtual IP) and serve ingress traffic. It has no
/// I/O and no clock. See docs/design/network.md.
///
/// A node is unfit once some service has been unreachable from it, and most of its peers silent, for `settlingTime`.
/// Without a manager session, the silent peers must also number at least two. An unfit node only lowers its VRRP
/// priority, so it keeps the address unless a fit node can take over.
package struct AddressFitness: Sendable {
  /// The node's connectivity, which it can observe without any manager.
  package struct Reach: Equatable, Sendable {
    package var hasSession: Bool
    /// The number of other nodes that run tasks to which this node may have to send traffic.
    package var peers: Int
    package var silentPeers: Int
    /// The number of services that this node cannot reach, although the managers say that they have a serving task.
    package var lostServices: Int

    package init(hasSession: Bool = true, peers: Int = 0, silentPeers: Int = 0, lostServices: Int = 0) {
      self.hasSession = hasSession
      self.peers = peers
      self.silentPeers = silentPeers
      self.lostServices = lostServices
    }
  }

  /// How long a "fit" result stays valid: long enough for a daemon restart. It expires if the daemon stops or hangs.
  package static let lifetime = Duration.seconds(15)
  /// How long connectivity must be impaired before the node is unfit. This gives the mesh time to find a relay.
  package static let settlingTime = Duration.seconds(6)
  /// A node's VRRP priority is its rank, plus `fitWeight` if it is fit, plus `holderWeight` if it holds the address. So
  /// a fit node takes the address from an unfit holder, but between equally fit nodes the address does not move.
  package static let fitWeight = 100
  package static let holderWeight = 50
  package static let highestRank = 45

  private var reach = Reach()
  private var impairedSince: Duration?
  package private(set) var isFit = true

  package init() {}

  /// Whether this node may be partitioned from the rest of the cluster: it has no session with a manager, and most of
  /// its peers, at least two, are silent.
  package var isCutOff: Bool { !reach.hasSession && reach.silentPeers >= 2 && isInMinority }

  /// Whether this node should release the address when a second holder is visible through ARP but not through VRRP.
  package var yieldsToOtherHolder: Bool { !isFit || isCutOff }

  /// Whether most peers are silent. Requiring a majority keeps one dead node from making all other nodes unfit.
  private var isInMinority: Bool { reach.silentPeers * 2 > reach.peers }

  package mutating func observe(_ reach: Reach, at now: Duration) {
    self.reach = reach
    let isImpaired = reach.lostServices > 0 && (reach.hasSession ? isInMinority : isCutOff)
    impairedSince = isImpaired ? impairedSince ?? now : nil
    isFit = impairedSince.map { now - $0 < Self.settlingTime } ?? true
  }
}
