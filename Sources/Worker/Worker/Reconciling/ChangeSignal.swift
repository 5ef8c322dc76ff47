import ClusterModel

/// Wakes the one reader of `stream`. Signals that arrive while it is busy count as one.
struct ChangeSignal: Sendable {
  private let ends = AsyncStream.makeWakeUps()

  var stream: AsyncStream<Void> { ends.stream }

  func send() { ends.continuation.yield() }
}
