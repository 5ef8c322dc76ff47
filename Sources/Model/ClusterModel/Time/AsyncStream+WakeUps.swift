extension AsyncStream<Void> {
  /// A stream that coalesces wake-ups: all that arrive while the reader is busy count as one.
  package static func makeWakeUps() -> (stream: Self, continuation: Continuation) {
    makeStream(bufferingPolicy: .bufferingNewest(1))
  }
}
