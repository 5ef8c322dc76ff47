/// A position in a log, from which reading can resume without duplicates. A timestamp alone is not enough, because all
/// lines that a container writes at once have the same timestamp.
package struct LogMark: Sendable, Equatable {
  package private(set) var at: Timestamp
  /// The number of lines with the timestamp `at` that have been read or skipped.
  private var count: Int

  /// - Parameter isTail: whether reading skipped the start of the log. The number of skipped lines with this timestamp
  ///   is then unknown, so all lines with this timestamp count as read.
  package init(at time: Timestamp, isTail: Bool = false) {
    at = time
    count = isTail ? .max : 1
  }

  /// Records that the next line has been read.
  package mutating func advance(to time: Timestamp) {
    if time != at { self = LogMark(at: time) } else if count < .max { count += 1 }
  }

  /// Whether the next line, with this timestamp, was already read. Call once per line, in order, when resuming at `at`.
  package mutating func covers(_ time: Timestamp) -> Bool {
    if time != at { return time < at }
    if count < .max { count -= 1 }
    return count >= 0
  }
}

extension LogMark? {
  /// Records that the next line has been read, which may be the first.
  package mutating func advance(to time: Timestamp, isTail: Bool) {
    if self?.advance(to: time) == nil { self = LogMark(at: time, isTail: isTail) }
  }
}
