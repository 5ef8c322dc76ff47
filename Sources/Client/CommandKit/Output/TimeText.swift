import ClusterModel
import Glibc
import Manifests
import ProgramSupport
package import SwiftProtobuf
import WarrenAPI

/// Formats and parses times and ages.
package enum TimeText {
  /// Formats a time as RFC 3339, without fractional seconds.
  package static func wholeSeconds(_ time: Google_Protobuf_Timestamp) -> String {
    Google_Protobuf_Timestamp(seconds: time.seconds).rfc3339
  }

  /// Formats the time since `time`, such as `5m`, or `-` if the time was never set.
  package static func age(of time: Google_Protobuf_Timestamp, now: Google_Protobuf_Timestamp = now()) -> String {
    time.seconds == 0 ? "-" : DurationText.format(.seconds(now.seconds - time.seconds))
  }

  package static func now() -> Google_Protobuf_Timestamp { Timestamp.now.wire }

  /// Parses a time given as RFC 3339 or as an age, where `10m` means ten minutes ago.
  package static func parse(_ text: String, now: Google_Protobuf_Timestamp = now()) throws -> Google_Protobuf_Timestamp
  {
    if let time = try? Google_Protobuf_Timestamp(jsonString: "\"\(text.filter { $0 != "\"" && $0 != "\\" })\"") {
      return time
    }
    guard let age = try? DurationText.parse(text) else {
      throw ValueError("'\(text)' is neither a time nor an age; use for example 2026-03-01T09:00:00Z or 10m")
    }
    let nanoseconds = now.seconds * 1_000_000_000 + Int64(now.nanos) - age.nanoseconds
    return Google_Protobuf_Timestamp(seconds: nanoseconds / 1_000_000_000, nanos: Int32(nanoseconds % 1_000_000_000))
  }

  /// Parses a time like `parse`, and also accepts a bare date or a time without a zone, both as local time. Do not use
  /// it to select a backup: a bare date means midnight, which would pick the previous day's backup.
  package static func parseAllowingLocal(_ text: String) throws -> Google_Protobuf_Timestamp {
    let endings = ["Z", ":00Z", "T00:00:00Z"]
    guard var time = endings.compactMap({ try? parse(text + $0) }).first else { return try parse(text) }
    var seconds = time_t(time.seconds)
    var local = tm()
    localtime_r(&seconds, &local)
    time.seconds -= Int64(local.tm_gmtoff)
    return time
  }
}
