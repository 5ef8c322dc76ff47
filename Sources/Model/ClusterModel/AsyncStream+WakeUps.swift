extension AsyncStream<Void> {
  /// Wake-ups that come while the reader is busy count as one.
  package static func makeWakeUps() -> (stream: Self, continuation: Continuation) {
    makeStream(bufferingPolicy: .bufferingNewest(1))
  }
}
