import Foundation

/// Runs a system call that may block for ever, as on a file system whose server is gone, without holding up a thread of
/// Swift's pool. On cancellation the caller stops waiting.
/// - Parameter abandoned: called on that thread if the work ends after the caller has stopped waiting.
package func onOwnThread<Value: Sendable>(
  priority: ThreadPriority = .normal, abandoned: @escaping @Sendable () -> Void = {},
  _ work: @escaping @Sendable () throws -> Value
) async throws -> Value {
  let (results, sink) = AsyncStream.makeStream(of: Result<Value, any Error>.self)
  let priority = priority.effective
  Thread.detachNewThread { if case .terminated = sink.yield(Result { try priority.run(work) }) { abandoned() } }
  for await result in results { return try result.get() }
  throw CancellationError()
}
