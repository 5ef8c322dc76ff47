import ArgumentParser
package import ClusterModel
import CommandKit
import ServiceLifecycle
import UnixSignals

/// Runs `wait`, and throws `error` if SIGINT or SIGTERM arrives first.
///
/// Once a process has trapped a signal, Dispatch never restores its default action. So every later wait has to trap the
/// signal too, or it cannot be interrupted.
/// - Parameter reportsSignal: whether SIGTERM makes the process exit with status 143, instead of the exit code of
///   `error`.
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
  /// Returns this error or, for SIGTERM, prints it and returns exit code 143, which shells report for that signal.
  func exiting(for signal: UnixSignal) -> any Error {
    guard signal == .sigterm else { return self }
    Terminal.safeNote("error: \(message)")
    return ExitCode(143)
  }
}
