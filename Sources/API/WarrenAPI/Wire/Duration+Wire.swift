package import SwiftProtobuf

extension Duration {
  /// What is beyond protobuf's own range, 10,000 years (google/protobuf/duration.proto), becomes the end of it: beyond
  /// `Int64` seconds a duration ends the process that looks at its parts.
  package init(wire: Google_Protobuf_Duration) {
    let seconds = min(max(wire.seconds, -315_576_000_000), 315_576_000_000)
    let nanos = min(max(wire.nanos, -999_999_999), 999_999_999)
    self = .seconds(seconds) + .nanoseconds(Int64(nanos))
  }

  /// Cut to whole nanoseconds.
  package var wire: Google_Protobuf_Duration {
    let (seconds, attoseconds) = components
    return Google_Protobuf_Duration(seconds: seconds, nanos: Int32(attoseconds / 1_000_000_000))
  }
}
