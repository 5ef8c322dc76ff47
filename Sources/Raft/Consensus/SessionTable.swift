import Raft

/// Deduplicates proposals, so that a proposal that is retried after an unknown outcome is applied only once (Raft
/// thesis, 6.3).
///
/// A session lasts for one run of a manager's process. Each proposal carries a sequence number and the session's floor,
/// which is its lowest pending sequence number. A proposal is applied only if its number is at least the floor and has
/// not been seen before. The table is replicated, so every member makes the same decision.
struct SessionTable: Sendable, Equatable {
  struct Session: Sendable, Equatable {
    /// All proposals with a lower sequence number are finished: applied, or given up by their proposer.
    var floor: UInt64 = 1
    /// The applied sequence numbers from `floor` on.
    var applied: Set<UInt64> = []
    var lastUsed: LogIndex = 0
  }

  /// The number of sessions kept. Beyond that, the least recently used session, probably a dead one, is evicted.
  static let limit = 256

  private(set) var sessions: [UInt64: Session] = [:]

  /// Records a proposal and returns whether to apply it. Returns false for a duplicate or an abandoned proposal.
  mutating func admit(_ envelope: ProposalEnvelope, at index: LogIndex) -> Bool {
    let isNew = sessions[envelope.session, default: Session()].admit(envelope, at: index)
    if sessions.count > Self.limit, let oldest = sessions.min(by: { $0.value.lastUsed < $1.value.lastUsed }) {
      sessions[oldest.key] = nil
    }
    return isNew
  }
}

extension SessionTable.Session {
  mutating func admit(_ envelope: ProposalEnvelope, at index: LogIndex) -> Bool {
    lastUsed = index
    if envelope.floor > floor {
      if envelope.floor - floor < UInt64(applied.count) {
        for settled in floor..<envelope.floor { applied.remove(settled) }
      } else {
        applied = applied.filter { $0 >= envelope.floor }
      }
      floor = envelope.floor
    }
    return envelope.sequence >= floor && applied.insert(envelope.sequence).inserted
  }
}

extension SessionTable {
  /// Whether the proposal is finished, so that `admit` would reject it.
  func isSettled(session id: UInt64, sequence: UInt64) -> Bool {
    guard let session = sessions[id] else { return false }
    return sequence < session.floor || session.applied.contains(sequence)
  }
}

/// The encoding in a snapshot: the number of sessions, then for each its ID, floor, last use, and the count and list of
/// its applied sequence numbers.
extension SessionTable {
  var bytes: [UInt8] {
    var numbers = [UInt64(sessions.count)]
    for (id, session) in sessions.sorted(by: { $0.key < $1.key }) {
      numbers += [id, session.floor, session.lastUsed, UInt64(session.applied.count)] + session.applied.sorted()
    }
    return numbers.flatMap(\.littleEndianBytes)
  }

  /// Decodes `bytes`; nil if they are malformed.
  init?(bytes: some Collection<UInt8>) {
    var numbers = NumberReader(ArraySlice(bytes))
    guard let count = numbers.next() else { return nil }
    for _ in 0..<min(count, UInt64(Self.limit)) {
      guard let id = numbers.next(), let floor = numbers.next(), let used = numbers.next(), let applied = numbers.next()
      else { return nil }
      var session = Session(floor: floor, lastUsed: used)
      for _ in 0..<applied {
        guard let sequence = numbers.next() else { return nil }
        session.applied.insert(sequence)
      }
      sessions[id] = session
    }
    guard numbers.rest.isEmpty, UInt64(sessions.count) == count else { return nil }
  }
}

/// Reads little-endian 64-bit numbers from bytes.
struct NumberReader {
  private(set) var rest: ArraySlice<UInt8>

  init(_ bytes: ArraySlice<UInt8>) { rest = bytes }

  /// Nil when fewer than 8 bytes are left.
  mutating func next() -> UInt64? {
    guard rest.count >= 8 else { return nil }
    defer { rest = rest.dropFirst(8) }
    return UInt64(littleEndianBytes: rest)
  }
}
