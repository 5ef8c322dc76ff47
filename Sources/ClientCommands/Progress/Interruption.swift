import ClusterModel
import ServiceLifecycle
import UnixSignals

/// Ends a wait with `error` at SIGINT or SIGTERM.
///
/// Once a process has trapped a signal, Dispatch never gives it its default action back. So every later wait has to
/// trap it too, or it cannot be interrupted.
func untilInterrupted<Value: Sendable>(
  with error: WarrenError, _ wait: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
  return try await withCancellation(
    when: {
      for await _ in signals { return error }
      throw CancellationError()
    }, wait)
}
