/// The ID of a Raft member, which is never reused within a cluster. 0 (`none`) means no member.
package struct MemberID: RawRepresentable, Hashable, Comparable, Sendable, ExpressibleByIntegerLiteral,
  CustomStringConvertible
{
  package var rawValue: UInt64

  package init(rawValue: UInt64) { self.rawValue = rawValue }
  package init(integerLiteral value: UInt64) { rawValue = value }

  package static let none: MemberID = 0

  package static func < (left: MemberID, right: MemberID) -> Bool { left.rawValue < right.rawValue }
  package var description: String { String(rawValue) }
}

/// Raft's logical clock: at most one leader in each term (Raft paper, 5.1).
package typealias Term = UInt64

/// The position of an entry in the log: 1 is the first, 0 is "before the first".
package typealias LogIndex = UInt64

/// The term and index that identify an entry. If two logs have an entry with the same term and index, they are
/// identical up to that entry (Raft's Log Matching property).
package struct LogPosition: Hashable, Sendable {
  package var term: Term
  package var index: LogIndex

  /// The upper limit for terms and indexes, far above any real value. Larger values are rejected as malformed, so that
  /// arithmetic on them cannot overflow.
  static let limit: UInt64 = 1 << 62

  package init(term: Term, index: LogIndex) {
    self.term = term
    self.index = index
  }
}
