import ArgumentParser
package import ClusterModel
import CommandKit
import ServiceLifecycle
import UnixSignals

/// Runs `wait`, and throws `error` if SIGINT or SIGTERM arrives first.
///
/// After a signal has been trapped once, Dispatch never restores its default action. Every later wait must therefore
/// trap the signal too, or Ctrl-C would have no effect.
/// - Parameter reportsSignal: whether SIGTERM exits with status 143 instead of the exit code for `error`.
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
  /// Returns the error to throw after a signal. For SIGTERM, prints this error and returns exit code 143 (128 + 15).
  func exiting(for signal: UnixSignal) -> any Error {
    guard signal == .sigterm else { return self }
    Terminal.safeNote("error: \(message)")
    return ExitCode(143)
  }
}
