package import ClusterModel
package import Raft
package import RaftTransport

extension RaftTransport {
  package func setPeers(_ peers: [MemberID: HostPort]) { setPeers(peers, former: [:]) }
}

extension RaftTransportUser {
  package var reportedLeader: MemberID? { nil }
  package func receive(_ status: PeerStatus, from member: MemberID) {}
}
