package import ClusterModel
package import SwiftProtobuf

extension Timestamp {
  /// Clamps the time to the range of 64-bit nanoseconds, which is 1677 to 2262.
  package init(wire: Google_Protobuf_Timestamp) {
    // Round negative seconds towards zero. Otherwise a time near the lower limit overflows before `nanos` is added.
    let backwards = wire.seconds < 0 && wire.nanos > 0
    let whole = Timestamp(seconds: backwards ? wire.seconds + 1 : wire.seconds).nanosecondsSinceEpoch
    let (sum, overflow) = whole.addingReportingOverflow(Int64(wire.nanos) - (backwards ? 1_000_000_000 : 0))
    self.init(nanosecondsSinceEpoch: overflow ? whole : sum)
  }

  package var wire: Google_Protobuf_Timestamp {
    let second: Int64 = 1_000_000_000
    var (seconds, nanos) = nanosecondsSinceEpoch.quotientAndRemainder(dividingBy: second)
    if nanos < 0 { (seconds, nanos) = (seconds - 1, nanos + second) }
    return Google_Protobuf_Timestamp(seconds: seconds, nanos: Int32(nanos))
  }
}

extension Google_Protobuf_Timestamp {
  /// The time as RFC 3339 in UTC, such as `2026-03-01T09:00:00.250Z`.
  package var rfc3339: String { ((try? jsonString()) ?? "").filter { $0 != "\"" } }
}
