/// A position in a log, from which reading can resume without duplicates. A timestamp alone is not enough, because all
/// lines that a container writes at once have the same timestamp.
package struct LogMark: Sendable, Equatable {
  package private(set) var at: Timestamp
  /// The number of lines with the timestamp `at` that have been read or skipped.
  private var count: Int

  /// - Parameter isTail: whether earlier lines were skipped. Some skipped lines may have the same timestamp, so in that
  ///   case every line with this timestamp counts as read.
  package init(at time: Timestamp, isTail: Bool = false) {
    at = time
    count = isTail ? .max : 1
  }

  /// Records that the next line has been read.
  package mutating func advance(to time: Timestamp) {
    if time != at { self = LogMark(at: time) } else if count < .max { count += 1 }
  }

  /// Whether a line has been read before. Call it once for each line, in order, when rereading the log from `at` on.
  package mutating func covers(_ time: Timestamp) -> Bool {
    if time != at { return time < at }
    if count < .max { count -= 1 }
    return count >= 0
  }
}
