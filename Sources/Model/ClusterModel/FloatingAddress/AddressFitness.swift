/// Decides whether a node is fit to hold the floating address and serve the ingress's clients. It has no I/O and no
/// clock. See docs/design/network.md.
///
/// A node becomes unfit when two things hold for `settlingTime`: some service is unreachable from it, and most of its
/// peers do not answer. If it has no session with a manager, at least two peers must also be silent. An unfit node does
/// not drop the address. It lowers its VRRP priority, so it loses the address only to a node that is fit.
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

  /// How long a verdict of "fit" stays valid. A restarting daemon renews it in time; a stopped or hung daemon does not.
  package static let lifetime = Duration.seconds(15)
  /// How long connectivity must be impaired before the node is unfit. This gives the mesh time to find a relay.
  package static let settlingTime = Duration.seconds(6)
  /// A node's VRRP priority is its rank plus the weights that apply to it. So a fit node beats an unfit holder of the
  /// address, and the holder beats any node that is equally fit.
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

  /// Whether this node releases the address if another holder answers ARP but that holder's VRRP packets do not arrive.
  package var yieldsToOtherHolder: Bool { !isFit || isCutOff }

  /// Whether most peers are silent. Without this test, one node's death would make all others unfit, one after another.
  private var isInMinority: Bool { reach.silentPeers * 2 > reach.peers }

  package mutating func observe(_ reach: Reach, at now: Duration) {
    self.reach = reach
    let isImpaired = reach.lostServices > 0 && (reach.hasSession ? isInMinority : isCutOff)
    impairedSince = isImpaired ? impairedSince ?? now : nil
    isFit = impairedSince.map { now - $0 < Self.settlingTime } ?? true
  }
}
