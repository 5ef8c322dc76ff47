import CommandKit
import SwiftProtobuf

enum DockerTime {
  /// Parses a time as Docker does: a bare number is seconds since 1970, not an age.
  static func parse(_ text: String) throws -> Google_Protobuf_Timestamp {
    if let seconds = UInt32(text) { return .init(seconds: Int64(seconds), nanos: 0) }
    return try TimeText.parseAllowingLocal(text)
  }
}
