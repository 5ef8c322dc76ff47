/// A signal that this node's role or membership may have changed, which makes `RoleWatch` ask a manager.
final class Doubts: Sendable {
  /// The stream of signals, in which repeated signals are coalesced. The stream supports only one reader.
  let raised: AsyncStream<Void>
  private let sink: AsyncStream<Void>.Continuation

  init() { (raised, sink) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

  func raise() { sink.yield() }
}
