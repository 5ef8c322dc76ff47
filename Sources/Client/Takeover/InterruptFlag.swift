package import ClusterModel
import Synchronization
import UnixSignals

/// Records SIGINT and SIGTERM, for work with steps that must not be interrupted.
package final class InterruptFlag: Sendable {
  private let isSet = Atomic(false)

  static func trapping<Value>(_ body: (InterruptFlag) async throws -> Value) async throws -> Value {
    let flag = InterruptFlag()
    let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
    let watch = Task { for await _ in signals { flag.isSet.store(true, ordering: .relaxed) } }
    defer { watch.cancel() }
    return try await body(flag)
  }

  package func check() throws(WarrenError) {
    if isSet.load(ordering: .relaxed) { throw WarrenError(.cancelled, "interrupted") }
  }

  /// Runs a step, and cancels it if a signal arrives.
  func run<Value: Sendable>(_ step: @escaping @Sendable () async throws -> Value) async throws -> Value {
    try check()
    return try await withCancellation(
      when: {
        while true {
          try await Task.sleep(for: .milliseconds(50))
          try self.check()
        }
      }, step)
  }
}
