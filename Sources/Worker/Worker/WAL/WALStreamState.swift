/// What a stream of a database's log asks of the primary's schedule of copies.
enum WALStreamState: Codable, Equatable, Sendable {
  /// No log has arrived yet.
  case starting
  /// The stream is newer than the standby's copy, and so is of no use until the next copy.
  case needsCopy
  /// The log would take long to replay, is short of room, or lags.
  case needsShortening
  /// The log continues the copy.
  case current
}

/// Why a stream has ended, or has not begun.
struct WALProblem: Error, Equatable {
  /// The cause and the cure. It quotes no other program. Empty if there is no log because nothing writes to the data.
  var text: String
  var detail = ""

  static let noRoom = WALProblem(text: "the disk of the standby's node has no room for it; free some space")
}
