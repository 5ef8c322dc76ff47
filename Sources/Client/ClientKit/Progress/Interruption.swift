import ArgumentParser
package import ClusterModel
import CommandKit
import ServiceLifecycle
import UnixSignals

/// Ends a wait with `error` at SIGINT or SIGTERM.
///
/// Once a process has trapped a signal, Dispatch never gives it its default action back. So every later wait has to
/// trap it too, or it cannot be interrupted.
/// - Parameter reportsSignal: exits as a process that the signal killed would, and not with the error's own status.
package func untilInterrupted<Value: Sendable>(
  with error: WarrenError, reportsSignal: Bool = true, _ wait: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
  return try await withCancellation(
    when: {
      for await signal in signals { return reportsSignal ? error.exiting(for: signal) : error }
      throw CancellationError()
    }, wait)
}

extension WarrenError {
  /// Shells report a death by SIGTERM as 143.
  func exiting(for signal: UnixSignal) -> any Error {
    guard signal == .sigterm else { return self }
    Terminal.safeNote("error: \(message)")
    return ExitCode(143)
  }
}
