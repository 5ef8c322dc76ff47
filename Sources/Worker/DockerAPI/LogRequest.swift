import ClusterModel
import DockerObjects

/// `GET /containers/{id}/logs`: https://docs.docker.com/reference/api/engine/version/v1.44/#tag/Container
struct LogRequest: Sendable {
  let query: LogQuery
  let until: Timestamp?
  private let showsOutput: Bool
  private let showsErrors: Bool
  private let showsTimes: Bool

  init(_ parameters: [String: String]) throws(Filters.Invalid) {
    showsOutput = parameters.flag("stdout") == true
    showsErrors = parameters.flag("stderr") == true
    showsTimes = parameters.flag("timestamps") == true
    guard showsOutput || showsErrors else { throw Filters.Invalid(message: "set stdout, stderr or both") }
    until = try Self.time("until", in: parameters)
    query = LogQuery(
      follow: parameters.flag("follow") == true && until == nil,
      tail: parameters["tail"].flatMap { Int($0) }.flatMap { $0 < 0 ? nil : $0 },
      since: try Self.time("since", in: parameters))
  }

  /// The line as a frame of Docker's multiplexed stream; empty if its stream was not asked for.
  func frame(_ line: LogLine) -> [UInt8] {
    guard line.stream == .stdout ? showsOutput : showsErrors else { return [] }
    let text = Array((showsTimes ? "\(line.at.rfc3339Nano) " : "").utf8) + line.bytes + [UInt8(ascii: "\n")]
    return [line.stream.rawValue, 0, 0, 0] + withUnsafeBytes(of: UInt32(text.count).bigEndian, Array.init) + text
  }

  /// Parses seconds since 1970, with an optional fraction. Returns nil for 0 and for Go's zero time (the year 1).
  private static func time(_ key: String, in parameters: [String: String]) throws(Filters.Invalid) -> Timestamp? {
    guard let text = parameters[key], !text.isEmpty else { return nil }
    guard let match = text.wholeMatch(of: /(-?[0-9]{1,12})(?:\.([0-9]{1,9}))?/), let seconds = Int64(match.1) else {
      throw Filters.Invalid(message: "\(key) must be a UNIX timestamp")
    }
    let nanoseconds = Int32(((match.2 ?? "") + "000000000").prefix(9)) ?? 0
    // Clamp the seconds, because a later time would overflow 64 bits of nanoseconds.
    return seconds > 0 ? Timestamp(seconds: min(seconds, 9_000_000_000), nanoseconds: nanoseconds) : nil
  }
}
