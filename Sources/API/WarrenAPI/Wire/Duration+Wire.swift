package import SwiftProtobuf

extension Duration {
  /// Clamps the value to protobuf's range of 10,000 years (google/protobuf/duration.proto), because reading the
  /// components of a `Duration` beyond `Int64` seconds would crash.
  package init(wire: Google_Protobuf_Duration) {
    let seconds = min(max(wire.seconds, -315_576_000_000), 315_576_000_000)
    let nanos = min(max(wire.nanos, -999_999_999), 999_999_999)
    self = .seconds(seconds) + .nanoseconds(Int64(nanos))
  }

  /// The duration, truncated to whole nanoseconds.
  package var wire: Google_Protobuf_Duration {
    let (seconds, attoseconds) = components
    return Google_Protobuf_Duration(seconds: seconds, nanos: Int32(attoseconds / 1_000_000_000))
  }
}
