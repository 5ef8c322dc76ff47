import CommandKit
import SwiftProtobuf

enum DockerTime {
  /// Parses a time as Docker does: a bare number is seconds since 1970, not an age.
  static func parse(_ text: String) throws -> Google_Protobuf_Timestamp {
    if let match = text.wholeMatch(of: /([0-9]+)(?:\.([0-9]+))?/), let seconds = UInt32(match.1) {
      return .init(seconds: Int64(seconds), nanos: Int32(((match.2 ?? "") + "000000000").prefix(9)) ?? 0)
    }
    return try TimeText.parseAllowingLocal(text)
  }
}
