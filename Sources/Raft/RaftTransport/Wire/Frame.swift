package import ClusterModel
package import Raft

/// One unit of the protocol between members. `api/proto/raft_transport.proto` defines its wire format.
package enum Frame: Hashable, Sendable {
  case hello(Hello)
  /// The response to `hello`: the reason for refusing the connection, or nil if it is accepted.
  case welcome(Refusal?)
  case message(Message)
  /// Offers a snapshot: the `.snapshot` message and the snapshot's metadata. If accepted, the chunks follow.
  case offer(Message, SnapshotOffer)
  /// The answer to `offer`: the first chunk that the receiver lacks, or nil to refuse the snapshot.
  case answer(firstChunk: Int?)
  case chunk(Int, [UInt8])
  case stored(Int)
  /// Sent by the receiver once it has stored all chunks and passed the snapshot to Raft.
  case end
  case status(PeerStatus)
}

/// The status that each member sends to every other once a second. It exists because Raft's own messages never pass
/// between followers.
package struct PeerStatus: Hashable, Sendable {
  /// The time on the sender's clock.
  package var time: Timestamp
  /// The member that the sender believes to be the leader; `.none` if it knows of no leader.
  package var leader: MemberID
}

package struct Hello: Hashable, Sendable {
  package var version = currentVersion
  package var cluster: ClusterID
  package var from: MemberID
  package var to: MemberID
  package var purpose: Purpose
  /// The sender's advertised address, if it has one.
  package var address: HostPort?
  /// The ID of the member that founded the sender's Raft group in a recovery; 0 if the cluster was never recovered.
  package var founder: UInt64 = 0

  /// The protocol version. Change it only for incompatible changes: members refuse any other version.
  package static let currentVersion: UInt32 = 1
}

/// The class of traffic that a connection carries.
package enum Purpose: Int, Sendable, CaseIterable {
  /// Small messages that must not wait behind data, such as heartbeats, votes and acknowledgements.
  case control = 1
  /// Appends and forwarded proposals. Empty appends use this connection too. On the control connection they could
  /// overtake earlier appends, and the follower would reject them.
  case bulk = 2
  /// The transfer of one snapshot.
  case snapshot = 3

  /// Picks the connection for a message; nil for local messages, which are never sent.
  package init?(of message: Message) {
    switch message.kind {
    case .append, .propose: self = .bulk
    case .snapshot: self = .snapshot
    case .storageAppendResponse, .storageApplyResponse: return nil
    default: self = .control
    }
  }
}

/// The reason why a member refuses a connection.
package enum Refusal: Int, Error, Sendable, CaseIterable {
  case version = 1
  case cluster = 2
  /// The connection was meant for another member.
  case receiver = 3
  /// The sender is not a known member.
  case sender = 4
  /// The certificate does not identify the sender that the `Hello` names.
  case certificate = 5
  case purpose = 6
  /// The cluster was recovered without the sender, so the sender's Raft group is obsolete.
  case superseded = 7
}
