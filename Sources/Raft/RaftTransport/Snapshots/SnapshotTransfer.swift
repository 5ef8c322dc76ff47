import Raft

/// The protocol of a snapshot connection:
/// 1. The sender sends an `offer`.
/// 2. The receiver's `answer` refuses it, or names the first missing chunk, so that an interrupted transfer resumes.
/// 3. The sender sends the chunks in order, with at most `window` of them not yet acknowledged as `stored`.
/// 4. The receiver hands the complete snapshot to its member, and sends `end`.
enum SnapshotTransfer {
  /// - Throws: the reason why the transfer failed.
  static func send(
    _ message: Message, _ offer: SnapshotOffer, from user: any RaftTransportUser, window: Int,
    over wire: consuming SnapshotWire
  ) async throws {
    try await wire.send(.offer(message, offer))
    guard case .answer(let firstChunk) = try await wire.next() else { throw TransferFailure.disorder }
    guard let firstChunk else { throw TransferFailure.refused }
    guard firstChunk <= offer.chunks else { throw TransferFailure.disorder }
    var sent = firstChunk
    var stored = firstChunk
    while stored < offer.chunks {
      if sent < offer.chunks, sent - stored < window {
        try await wire.send(.chunk(sent, user.readSnapshotChunk(sent, of: offer)))
        sent += 1
      } else {
        guard case .stored(stored) = try await wire.next() else { throw TransferFailure.disorder }
        stored += 1
      }
    }
    guard case .end = try await wire.next() else { throw TransferFailure.disorder }
  }

  /// - Throws: the reason why the transfer failed; `TransferFailure.disorder` if the sender broke the protocol.
  static func receive(
    from member: MemberID, as receiver: MemberID, for user: any RaftTransportUser, over wire: consuming SnapshotWire
  ) async throws {
    guard case .offer(let message, let offer) = try await wire.next(), message.from == member, message.to == receiver
    else {
      throw TransferFailure.disorder
    }
    guard let first = try? await user.acceptSnapshot(offer), (0...offer.chunks).contains(first) else {
      try await wire.send(.answer(firstChunk: nil))
      throw TransferFailure.refused
    }
    try await wire.send(.answer(firstChunk: first))
    for number in first..<offer.chunks {
      guard case .chunk(number, let data) = try await wire.next(),
        data.count == min(offer.chunkSize, offer.size - number * offer.chunkSize)
      else {
        throw TransferFailure.disorder
      }
      try await user.storeSnapshotChunk(number, data, of: offer)
      try await wire.send(.stored(number))
    }
    try await user.receiveSnapshot(message, offer)
    try await wire.send(.end)
  }
}
