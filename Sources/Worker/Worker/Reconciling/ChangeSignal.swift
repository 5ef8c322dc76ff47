import ClusterModel

/// Wakes the single reader of `stream`. Signals that arrive while the reader is busy are coalesced.
struct ChangeSignal: Sendable {
  private let ends = AsyncStream.makeWakeUps()

  var stream: AsyncStream<Void> { ends.stream }

  func send() { ends.continuation.yield() }
}
