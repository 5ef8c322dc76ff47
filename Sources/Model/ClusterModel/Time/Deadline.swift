/// Thrown by `withDeadline` when the work has exceeded its time limit.
package struct DeadlineExceeded: Error {
  package init() {}
}

/// Runs `work`, and cancels it if it exceeds `limit`. The work must return promptly once it is cancelled.
/// - Throws: `DeadlineExceeded`, or the work's own error.
package func withDeadline<Value: Sendable>(
  _ limit: Duration, clock: any Clock<Duration> = .continuous, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  try await withCancellation(
    when: {
      // The sleep races with the work, and whichever ends first decides the result.
      try await clock.sleep(for: limit)
      return DeadlineExceeded()
    }, work)
}

/// Runs `work`, and cancels it as soon as `reason` returns. The work must return promptly once it is cancelled.
/// - Parameter reason: a closure that suspends until the work should be cancelled, and returns the error to throw.
/// - Throws: the error that `reason` returned, or the work's own error.
package func withCancellation<Value: Sendable>(
  when reason: @escaping @Sendable () async throws -> any Error, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  try await firstToEnd(work, { throw try await reason() })
}

/// Runs the tasks concurrently until one returns or throws. Then it cancels the others, and waits for them to end.
package func firstToEnd<Value: Sendable>(_ tasks: @Sendable () async throws -> Value...) async throws -> Value {
  try await withThrowingTaskGroup(of: Value.self) { group in
    for task in tasks { group.addTask(operation: task) }
    defer { group.cancelAll() }
    guard let first = try await group.next() else { throw CancellationError() }
    return first
  }
}
