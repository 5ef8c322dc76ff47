import ClusterModel
import NIOCore
import Raft

// The exchanges outside the Raft protocol: status reports, and the contacts that end the `ElectionHold`.
extension TransportCore {
  /// Sends this member's status now and once a second, until the transport stops.
  func keepSendingStatus() {
    guard !isStopped, let now = configuration.now else { return }
    if let leader = user?.reportedLeader {
      for peer in peers.values where peer.takesStatus {
        peer.links.first?.send(PeerStatus(time: now(), leader: leader))
      }
    }
    loop.assumeIsolated().scheduleTask(in: .seconds(1)) { self.keepSendingStatus() }
  }

  /// Called when a connection with any member is up. The first call redials the members that are not connected, and
  /// starts the time limit of the `ElectionHold`.
  func madeContact() {
    guard !electionHold.hasBegun else { return }
    let silent = peers.values.filter { !$0.isFormer && $0.links.first?.isConnected != true }
    electionHold.begin(asking: silent.map(\.id))
    for peer in silent { peer.start() }
    loop.assumeIsolated().scheduleTask(in: TimeAmount(configuration.electionHold)) { self.electionHold.end() }
  }
}
