/// Decides whether a node is a good place for the ingress's clients (docs/design/network.md). Pure.
///
/// An unfit node does not drop the floating address. It lowers its VRRP priority, so it loses the address only to a
/// node that is fit.
package struct AddressFitness: Sendable {
  /// What a node knows without any manager.
  package struct Reach: Equatable, Sendable {
    package var hasSession: Bool
    /// The other nodes that run tasks which it may have to reach.
    package var peers: Int
    package var silentPeers: Int
    /// Those that have a task which serves, as far as it was told, but none that it can use.
    package var lostServices: Int

    package init(hasSession: Bool = true, peers: Int = 0, silentPeers: Int = 0, lostServices: Int = 0) {
      self.hasSession = hasSession
      self.peers = peers
      self.silentPeers = silentPeers
      self.lostServices = lostServices
    }
  }

  /// A verdict counts for so long. A daemon that restarts renews it in time; one that is stopped or hung does not.
  package static let lifetime = Duration.seconds(15)
  /// The mesh may find a relay within this time.
  package static let settlingTime = Duration.seconds(6)
  /// Added to a node's rank. A fit node beats an unfit holder, and a holder beats a node that is as fit as it is.
  package static let fitWeight = 100
  package static let holderWeight = 50
  package static let highestRank = 45

  private var reach = Reach()
  private var impairedSince: Duration?
  package private(set) var isFit = true

  package init() {}

  /// The rest of the cluster may be carrying on without this node. With one peer there is no majority that could.
  package var isCutOff: Bool { !reach.hasSession && reach.silentPeers >= 2 && isInMinority }

  /// Whether it gives way to another holder that it does not hear, but that answers ARP.
  package var yieldsToOtherHolder: Bool { !isFit || isCutOff }

  /// Without this test, the death of one node would make all others unfit, one after the other.
  private var isInMinority: Bool { reach.silentPeers * 2 > reach.peers }

  package mutating func observe(_ reach: Reach, at now: Duration) {
    self.reach = reach
    let isImpaired = reach.lostServices > 0 && (reach.hasSession ? isInMinority : isCutOff)
    impairedSince = isImpaired ? impairedSince ?? now : nil
    isFit = impairedSince.map { now - $0 < Self.settlingTime } ?? true
  }
}
