import ClusterModel
import Glibc
import Manifests
import ProgramSupport
package import SwiftProtobuf
import WarrenAPI

/// Times for people and scripts.
package enum TimeText {
  /// RFC 3339 without a fraction.
  package static func wholeSeconds(_ time: Google_Protobuf_Timestamp) -> String {
    Google_Protobuf_Timestamp(seconds: time.seconds).rfc3339
  }

  /// How long ago: `5m`; `-` for a time that was never set.
  package static func age(of time: Google_Protobuf_Timestamp, now: Google_Protobuf_Timestamp = now()) -> String {
    time.seconds == 0 ? "-" : DurationText.format(.seconds(now.seconds - time.seconds))
  }

  package static func now() -> Google_Protobuf_Timestamp { Timestamp.now.wire }

  /// A moment given as RFC 3339 or as an age (`10m` = ten minutes ago).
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

  /// Like `parse`, and also a date alone or a time without a zone, both in local time. A restore does not use this: a
  /// date means the start of the day, which would choose the backup of the day before.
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
