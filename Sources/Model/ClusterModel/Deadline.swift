/// The time a piece of work had is over.
package struct DeadlineExceeded: Error {
  package init() {}
}

/// Cancels the work when it takes longer; it must end soon then.
/// - Throws: `DeadlineExceeded`, and what the work throws.
package func withDeadline<Value: Sendable>(
  _ limit: Duration, clock: any Clock<Duration> = .continuous, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  try await withCancellation(
    when: {
      // The limit itself: whichever of the two is first counts.
      try await clock.sleep(for: limit)
      return DeadlineExceeded()
    }, work)
}

/// Cancels the work as soon as there is a reason; it must end soon then.
/// - Parameter reason: returns it once there is one; cancelled when the work is done.
/// - Throws: the reason, and what the work throws.
package func withCancellation<Value: Sendable>(
  when reason: @escaping @Sendable () async throws -> any Error, _ work: @escaping @Sendable () async throws -> Value
) async throws -> Value {
  try await firstToEnd(work, { throw try await reason() })
}

/// Runs all at once until one returns or throws. Then it cancels the others, and waits for them.
package func firstToEnd<Value: Sendable>(_ tasks: @Sendable () async throws -> Value...) async throws -> Value {
  try await withThrowingTaskGroup(of: Value.self) { group in
    for task in tasks { group.addTask(operation: task) }
    defer { group.cancelAll() }
    guard let first = try await group.next() else { throw CancellationError() }
    return first
  }
}
