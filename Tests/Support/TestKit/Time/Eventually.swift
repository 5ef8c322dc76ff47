/// A condition that did not come true in time.
package struct NeverCame: Error, CustomStringConvertible {
  package var description: String
}

/// Waits until `condition` holds. The default limit is generous enough for a busy machine.
///
/// - Throws: `NeverCame` after `limit`, or the error of `condition`.
package func eventually(
  _ what: String, within limit: Duration = .seconds(300), _ condition: () async throws -> Bool
) async throws {
  let deadline = ContinuousClock.now + limit
  while true {
    if try await condition() { return }
    if ContinuousClock.now > deadline { throw NeverCame(description: "not within \(limit): \(what)") }
    // Poll, because other processes bring the condition about and there is no event to wait for.
    try await Task.sleep(for: .milliseconds(2))
  }
}
