/// Decides whether a node is fit to hold the floating address and serve the ingress's clients. It has no I/O and no
/// clock. See docs/design/network.md.
///
/// A node becomes unfit when, for `settlingTime`, it has lost a service and most of its peers. Without a session to a
/// manager, at least two peers must be silent. An unfit node does not drop the address. It lowers its VRRP priority, so
/// it loses the address only to a node that is fit.
package struct AddressFitness: Sendable {
  /// The node's connectivity, which it can observe without any manager.
  package struct Reach: Equatable, Sendable {
    package var hasSession: Bool
    /// The number of other nodes that run tasks which this node may have to reach.
    package var peers: Int
    package var silentPeers: Int
    /// The number of services that have a serving task according to the managers, but none that this node can use.
    package var lostServices: Int

    package init(hasSession: Bool = true, peers: Int = 0, silentPeers: Int = 0, lostServices: Int = 0) {
      self.hasSession = hasSession
      self.peers = peers
      self.silentPeers = silentPeers
      self.lostServices = lostServices
    }
  }

  /// How long a verdict of "fit" stays valid. A restarting daemon renews it in time; a stopped or hung one does not.
  package static let lifetime = Duration.seconds(15)
  /// How long a node must be impaired before it is unfit. The mesh may find a relay within this time.
  package static let settlingTime = Duration.seconds(6)
  /// The weights are added to a node's rank to give its VRRP priority. A fit node beats an unfit holder, and the holder
  /// beats any node that is equally fit.
  package static let fitWeight = 100
  package static let holderWeight = 50
  package static let highestRank = 45

  private var reach = Reach()
  private var impairedSince: Duration?
  package private(set) var isFit = true

  package init() {}

  /// Whether the rest of the cluster may be running without this node. That takes at least two silent peers.
  package var isCutOff: Bool { !reach.hasSession && reach.silentPeers >= 2 && isInMinority }

  /// Whether the node releases the address if another holder answers ARP but its VRRP packets do not arrive.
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
