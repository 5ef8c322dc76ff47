import ClusterModel
import Dispatch
import Logging
import NIOConcurrencyHelpers
package import Raft
import RaftStorage
package import RaftTransport

// The transport's callbacks: messages, status reports and snapshot transfers.
extension RaftMember: RaftTransportUser {
  package func receive(_ messages: [Message]) {
    let damage: WarrenError? = change { state in
      if state.end != nil || state.isDiskFull { return nil }
      // Ignore forwarded requests: `from` names their original sender, which may have died since.
      if let own = messages.last(where: { $0.kind != .propose && $0.kind != .readIndex }) {
        state.heard[own.from] = (state.now, now())
        state.lost.remove(own.from)
      }
      for message in messages where message.kind != .snapshot {
        do throws(RaftError) {
          try state.node.step(message)
          if message.kind == .propose, state.node.isLeader {
            state.notices.expect(state.node.log.lastIndex, for: message.from)
          }
        } catch {
          metrics.refused(message)
          switch error {
          case .logLost(let commit, let last):
            return storage.location.damage(
              "it ends at entry \(last), but the leader knows that entry \(commit) was here.")
          case .conflictsWithCommitted(let index):
            return storage.location.damage(
              "entry \(index) is committed here, and the leader has another one in its place.")
          default: break
          }
        }
      }
      return nil
    }
    guard let damage else { return }
    // The log has lost entries, but its files look intact, so mark them as unusable. Otherwise this member would vote
    // after a restart, and could help to elect a leader that lacks acknowledged entries.
    do { try storage.location.disown() } catch { logger.error("log.not-disowned", metadata: ["reason": "\(error)"]) }
    fail(damage)
  }

  package var reportedLeader: MemberID? {
    state.withLockedValue { $0.end != nil || $0.isDiskFull ? nil : $0.node.softState.leader }
  }

  package func receive(_ status: PeerStatus, from member: MemberID) {
    state.withLockedValue { state in
      state.statuses[member] = (status, now())
      state.lost.remove(member)
    }
  }

  package func unreachable(_ member: MemberID) { change { $0.node.reportUnreachable(member) } }

  // MARK: Sending a snapshot

  package func snapshotToSend(to member: MemberID) async throws -> SnapshotOffer {
    let info = state.withLockedValue { state in
      let info = storage.snapshot
      state.outgoing[member] = info.index
      return info
    }
    guard info.index > 0 else { throw WarrenError(.notFound, "There is no snapshot yet.") }
    logger.info(
      "raft.snapshot.sending", metadata: ["to": "\(member)", "index": "\(info.index)", "bytes": "\(info.size)"])
    return SnapshotOffer(metadata: info.metadata, size: info.size, chunkSize: LogSnapshotInfo.chunkSize)
  }

  package func readSnapshotChunk(_ number: Int, of offer: SnapshotOffer) async throws -> [UInt8] {
    try await snapshotThread.perform { try self.storage.readSnapshotChunk(number, of: offer.info) }
  }

  package func snapshotSent(to member: MemberID, succeeded: Bool) {
    logger.info("raft.snapshot.sent", metadata: ["to": "\(member)", "succeeded": "\(succeeded)"])
    change { state in
      state.outgoing[member] = nil
      if succeeded {
        state.refusals[member] = nil
        return state.node.reportSnapshot(member, succeeded: true)
      }
      // Do not report the failure to Raft yet, because Raft would resend the whole snapshot at the next heartbeat.
      // `tick` reports the failure after a backoff.
      let pause =
        state.refusals[member].map { min(2 * $0.pause, timing.snapshotRetryTicks.upperBound) }
        ?? timing.snapshotRetryTicks.lowerBound
      state.refusals[member] = (pause, state.now + UInt64(pause))
    }
    snapshotThread.async { self.removeStaleChunks() }
  }

  // MARK: Receiving a snapshot

  package func acceptSnapshot(_ offer: SnapshotOffer) async throws -> Int {
    let incoming: IncomingSnapshot? = try state.withLockedValue { state in
      if let end = state.end { throw end }
      guard offer.chunkSize == LogSnapshotInfo.chunkSize, offer.size >= 0 else {
        throw WarrenError(
          .invalidArgument,
          "Snapshots come in chunks of \(LogSnapshotInfo.chunkSize) bytes here, not of \(offer.chunkSize).")
      }
      // This member already has everything in the snapshot, so request no chunks. Its response to the snapshot message
      // tells the leader how far its log really goes.
      if offer.metadata.index <= state.node.log.committed { return nil }
      // Refuse while a snapshot is being taken or installed, because both would write chunks.
      if state.snapshots.running || state.isDiskFull || state.incoming?.isTaken == true {
        throw WarrenError(.unavailable, "This member cannot take a snapshot now. Try again.")
      }
      if let incoming = state.incoming, incoming.offer == offer { return incoming }
      let incoming = IncomingSnapshot(offer: offer)
      state.incoming = incoming
      return incoming
    }
    guard let incoming else { return offer.chunks }
    if let stored = incoming.stored { return stored }
    // Some chunks may be on disk from before a restart.
    let stored = try await onDisk { try $0.receiveSnapshot(offer.info) }
    return try state.withLockedValue { state in
      guard state.incoming?.offer == offer else { throw Self.notAwaited }
      let known = state.incoming?.stored ?? stored
      state.incoming?.stored = known
      return known
    }
  }

  package func storeSnapshotChunk(_ number: Int, _ data: [UInt8], of offer: SnapshotOffer) async throws {
    try state.withLockedValue { state in
      guard let incoming = state.incoming, incoming.offer == offer, number == incoming.stored, !incoming.isTaken else {
        throw Self.notAwaited
      }
    }
    let size = number == offer.chunks - 1 ? offer.size - number * offer.chunkSize : offer.chunkSize
    guard data.count == size else { throw Self.notAwaited }
    try await onDisk { try $0.writeSnapshotChunk(number, data, of: offer.info) }
    try state.withLockedValue { state in
      guard state.incoming?.offer == offer, state.incoming?.stored == number else { throw Self.notAwaited }
      state.incoming?.stored = number + 1
    }
  }

  /// Runs `body` on the write thread, between batches of entries.
  private func onDisk<Result: Sendable>(_ body: @escaping @Sendable (any MemberStorage) throws -> Result) async throws
    -> Result
  {
    try await snapshotThread.perform { try self.onWriteThread(body) }
  }

  package func receiveSnapshot(_ message: Message, _ offer: SnapshotOffer) async throws {
    var message = message
    message.snapshot = Snapshot(metadata: offer.metadata)
    try change { state in
      if offer.metadata.index > state.node.log.committed {
        guard let incoming = state.incoming, incoming.offer == offer, incoming.stored == offer.chunks else {
          throw Self.notAwaited
        }
      }
      try? state.node.step(message)
      return
    }
    // Drop the snapshot if Raft ignored it, which happens if the log has caught up or the leader has changed.
    state.withLockedValue { if $0.incoming?.isTaken == false { $0.incoming = nil } }
    snapshotThread.async { self.removeStaleChunks() }
  }

  private static let notAwaited = WarrenError(.failedPrecondition, "This part of a snapshot is out of sequence.")
}

extension DispatchQueue {
  func perform<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
      self.async { continuation.resume(with: Result(catching: body)) }
    }
  }
}
