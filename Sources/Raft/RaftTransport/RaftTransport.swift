package import ClusterModel
package import Raft

/// Carries messages between the members of a Raft group. It may lose, duplicate, delay and reorder messages, but never
/// alters one and never blocks.
package protocol RaftTransport: Sendable {
  /// Starts delivering incoming messages to `user`, which is not retained. Messages that arrived before are dropped.
  func attach(_ user: any RaftTransportUser)

  /// Sends each message to the member that it names, and returns at once. A message that does not fit into the member's
  /// queue is dropped, and reported through `RaftTransportUser.unreachable`. A `.snapshot` message starts a transfer of
  /// the snapshot in the background.
  func send(_ messages: [Message])

  /// Sets the addresses of the other members, and closes the connections with members that are no longer listed.
  /// - Parameter former: the members that a cluster recovery removed. The transport contacts them only to tell them
  ///   that they were removed.
  func setPeers(_ peers: [MemberID: HostPort], former: [MemberID: HostPort])
}

/// The callbacks from a transport to its Raft member. They may be called on any thread. The synchronous callbacks must
/// return quickly.
package protocol RaftTransportUser: AnyObject, Sendable {
  /// Delivers messages from one member, in order of arrival. None of them is a `.snapshot`.
  func receive(_ messages: [Message])

  /// Reports that a message to the member was dropped.
  func unreachable(_ member: MemberID)

  /// Reports that the member's process has very probably died: it closed its connections, and all reconnects in the
  /// next few milliseconds failed. The member is not reported again until it has reconnected.
  func lost(_ member: MemberID)

  /// The leader to report in this member's `PeerStatus`, or `.none` if no leader is known. Nil means that the member is
  /// not taking part in Raft, and no status is sent.
  var reportedLeader: MemberID? { get }

  func receive(_ status: PeerStatus, from member: MemberID)

  // MARK: Sending a snapshot

  /// Returns the snapshot to transfer for a `.snapshot` message. It is the newest snapshot, which may be newer than the
  /// one that the message names.
  func snapshotToSend(to member: MemberID) async throws -> SnapshotOffer
  func readSnapshotChunk(_ number: Int, of offer: SnapshotOffer) async throws -> [UInt8]
  /// Reports the outcome of the transfer that a `.snapshot` message started.
  func snapshotSent(to member: MemberID, succeeded: Bool)

  // MARK: Receiving a snapshot

  /// Accepts an offered snapshot.
  /// - Returns: the number of the first missing chunk, which is above 0 when an interrupted transfer resumes.
  /// - Throws: to refuse the snapshot.
  func acceptSnapshot(_ offer: SnapshotOffer) async throws -> Int
  func storeSnapshotChunk(_ number: Int, _ data: [UInt8], of offer: SnapshotOffer) async throws
  /// Called once all chunks are stored. `message` is the `.snapshot` message, with the offer's metadata.
  func receiveSnapshot(_ message: Message, _ offer: SnapshotOffer) async throws
}

/// The metadata and size of a snapshot, which are sent ahead of its chunks.
package struct SnapshotOffer: Sendable, Hashable {
  package var metadata: SnapshotMetadata
  package var size: Int
  /// The size in bytes of every chunk but the last.
  package var chunkSize: Int

  package var chunks: Int { (size + chunkSize - 1) / chunkSize }

  package init(metadata: SnapshotMetadata, size: Int, chunkSize: Int) {
    self.metadata = metadata
    self.size = size
    self.chunkSize = chunkSize
  }
}
