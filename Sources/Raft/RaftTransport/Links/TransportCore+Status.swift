import ClusterModel
import NIOCore
import Raft

// Traffic outside the Raft protocol: periodic status reports, and the startup connections for `ElectionHold`.
extension TransportCore {
  /// Sends this member's status now and once a second, until the transport stops.
  func keepSendingStatus() {
    guard !isStopped, let now = configuration.now else { return }
    if let leader = user?.reportedLeader {
      for peer in peers.values { peer.links.first?.send(PeerStatus(time: now(), leader: leader)) }
    }
    loop.assumeIsolated().scheduleTask(in: .seconds(1)) { self.keepSendingStatus() }
  }

  /// Called whenever a connection with a peer is established. The first call retries the unconnected peers at once, and
  /// starts the timer that ends the `ElectionHold`.
  func madeContact() {
    guard !electionHold.hasBegun else { return }
    let silent = peers.values.filter { !$0.isFormer && $0.links.first?.isConnected != true }
    electionHold.begin(asking: silent.map(\.id))
    for peer in silent { peer.start() }
    loop.assumeIsolated().scheduleTask(in: TimeAmount(configuration.electionHold)) { self.electionHold.end() }
  }
}
