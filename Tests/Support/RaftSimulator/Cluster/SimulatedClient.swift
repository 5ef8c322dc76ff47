/// A client that makes one call at a time. It retries an unanswered call with the same sequence number a few times,
/// then gives up.
struct SimulatedClient {
  let number: Int
  var sequence: UInt64 = 0
  /// The index of the current call in the history.
  var operation: Int?
  var command: Command?
  /// Counts the attempts of all calls, so that stale answers and timeouts can be ignored.
  var attempt = 0
  var attemptsLeft = 0
  var firstAttempt = 0
  var isStopped = false
}
