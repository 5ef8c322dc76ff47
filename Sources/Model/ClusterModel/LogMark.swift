/// How far a log was read. Lines may share a time: all that a container writes at once do.
package struct LogMark: Sendable, Equatable {
  package private(set) var at: Timestamp
  /// So many lines of that time were read, or passed over.
  private var count: Int

  /// - Parameter isTail: whether lines before this one were passed over, which may have its time.
  package init(at time: Timestamp, isTail: Bool = false) {
    at = time
    count = isTail ? .max : 1
  }

  /// The next line was read.
  package mutating func advance(to time: Timestamp) {
    if time != at { self = LogMark(at: time) } else if count < .max { count += 1 }
  }

  /// Whether a line was read before, when those from this time on are read once more, in their order.
  package mutating func covers(_ time: Timestamp) -> Bool {
    if time != at { return time < at }
    if count < .max { count -= 1 }
    return count >= 0
  }
}
