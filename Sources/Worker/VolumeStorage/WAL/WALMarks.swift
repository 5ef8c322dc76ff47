/// Relates the positions of a streamed log to the time on the standby's node. Pure.
struct WALMarks: Codable, Equatable, Sendable {
  /// Each commit that was on the primary's disk at `time` ends at or before `position`.
  struct Mark: Codable, Equatable, Sendable {
    var position: WALPosition
    var time: NodeTime
  }

  private static let mostMarks = 2000

  /// Oldest first.
  private var marks: [Mark] = []
  /// How far the receiver has written the log.
  var received: WALPosition = 0

  mutating func add(_ mark: Mark) {
    // An idle server keeps one mark.
    if marks.last?.position == mark.position { marks.removeLast() }
    marks.append(mark)
    guard marks.count > Self.mostMarks else { return }
    marks = marks.enumerated().filter { $0.offset > Self.mostMarks / 2 || $0.offset.isMultiple(of: 2) }.map(\.element)
  }

  /// The latest mark that a log which ends at this position has reached.
  func last(reachedAt end: WALPosition) -> Mark? { marks.last { $0.position <= end } }

  /// The earliest mark that was asked for at this time or later.
  func first(since time: NodeTime) -> Mark? { marks.first { $0.time.uptime >= time.uptime } }

  mutating func removeMarks(before position: WALPosition) { marks.removeAll { $0.position < position } }
}
