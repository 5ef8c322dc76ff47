/// ReadIndex requests that wait for a quorum to confirm that this member still leads. Requests are numbered as they
/// arrive. A heartbeat carries the latest number, so one round confirms all requests up to it (Raft thesis, 6.4).
struct ReadIndexQueue: Hashable, Sendable {
  struct Request: Hashable, Sendable {
    var from: MemberID
    var context: [UInt8]
    /// The commit index when the request arrived.
    var index: LogIndex
  }

  private var waiting: [Request] = []
  private var confirmed: UInt64 = 0
  private var acknowledged: [MemberID: UInt64] = [:]

  /// The number of the newest request, for the next heartbeat; 0 if none is waiting.
  var position: UInt64 { waiting.isEmpty ? 0 : confirmed + UInt64(waiting.count) }

  mutating func add(_ request: Request) { waiting.append(request) }

  /// Records a heartbeat response. `position` is capped, so that a bad response cannot confirm future requests.
  mutating func acknowledge(_ member: MemberID, position: UInt64) {
    acknowledged[member] = max(acknowledged[member] ?? 0, min(position, confirmed + UInt64(waiting.count)))
  }

  /// Removes and returns the requests that a quorum has confirmed.
  mutating func advance(_ voters: JointQuorum) -> [Request] {
    let reached = voters.committedIndex { acknowledged[$0] ?? 0 }
    guard reached > confirmed else { return [] }
    let count = Int(min(reached - confirmed, UInt64(waiting.count)))
    defer {
      waiting.removeFirst(count)
      confirmed += UInt64(count)
    }
    return Array(waiting.prefix(count))
  }
}
