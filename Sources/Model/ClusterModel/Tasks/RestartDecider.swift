/// Decides whether a task is restarted after an attempt has ended, and after what delay.
///
/// The worker keeps this value in its journal with the task, so that a restart of Warren neither resets the backoff nor
/// grants new attempts. The delay starts at the policy's `delay`, doubles with each restart up to a minute, and is
/// reset once an attempt has run for a minute. Docker's delays start at 100 ms, and are reset after 10 s.
package struct RestartDecider: Hashable, Sendable, Codable {
  package enum Outcome: Hashable, Sendable {
    /// The container's process ended; 0 is success.
    case exited(code: Int32)
    /// The process never ran, because the image pull or the container's creation failed. Counts as a failure.
    case couldNotStart
    /// The container went down with its machine. That is no failure, and the restart does not count towards any limit.
    case lostWithItsMachine
  }

  package enum Decision: Hashable, Sendable {
    case restart(after: Duration)
    /// The task ends in `state` (`complete` or `failed`). `reason` is for display.
    case giveUp(state: TaskState, reason: String)
  }

  package static let longestDelay: Duration = .seconds(60)
  package static let healthyAfter: Duration = .seconds(60)

  /// How many more restarts Docker's delays need to add up to the same time.
  package static let dockersExtraAttempts = 3

  /// The exponent of the backoff: the number of consecutive restarts without a healthy attempt between them.
  private var step = 0
  /// The times of recent restarts in nanoseconds since the epoch, oldest first. Kept only if the policy has a window.
  /// Each restart shifts these times forward by its delay, so that time spent waiting does not use up the window.
  private var recent: [Int64] = []
  /// The total number of restarts granted.
  private var granted = 0

  package init() {}

  /// - Parameters:
  ///   - ranFor: how long the process ran; zero when it never did. Measured by a monotonic clock where possible.
  ///   - now: when the attempt ended, for counting restarts within the policy's window.
  package mutating func attemptEnded(
    _ outcome: Outcome, ranFor: Duration, policy: RestartPolicy, hasDockersDelays: Bool = false, now: Timestamp
  ) -> Decision {
    let succeeded = outcome == .exited(code: 0)
    let finalState = succeeded ? TaskState.complete : .failed
    switch policy.condition {
    case .none: return .giveUp(state: finalState, reason: succeeded ? "finished" : "the restart policy is none")
    case .onFailure where succeeded: return .giveUp(state: .complete, reason: "finished")
    case .onFailure, .any: break
    }
    if outcome == .lostWithItsMachine { return .restart(after: .zero) }
    if policy.maxAttempts > 0, restartsCounted(policy.window, now: now) >= policy.maxAttempts {
      return .giveUp(state: finalState, reason: "stopped retrying after \(counted(policy.maxAttempts, "restart"))")
    }
    // Docker does not retry a failed start, and a registry should not be asked that fast.
    let isLikeDocker = hasDockersDelays && outcome != .couldNotStart
    if ranFor >= (isLikeDocker ? .seconds(10) : Self.healthyAfter) { step = 0 }
    let delay = Self.delay(first: isLikeDocker ? .milliseconds(100) : policy.delay, step: step)
    step = min(step + 1, 64)
    granted += 1
    if policy.maxAttempts > 0, policy.window > .zero {
      // Shift the recorded times by the delay. Otherwise the doubling delays would age every restart out of the window.
      recent = (recent + [now.nanosecondsSinceEpoch]).map {
        (Timestamp(nanosecondsSinceEpoch: $0) + delay).nanosecondsSinceEpoch
      }
    }
    return .restart(after: delay)
  }

  /// Discards the restarts that are older than `window`, and returns how many count towards `maxAttempts`. Setting the
  /// clock back never makes a restart expire.
  private mutating func restartsCounted(_ window: Duration, now: Timestamp) -> Int {
    guard window > .zero else { return granted }
    recent.removeAll { now - Timestamp(nanosecondsSinceEpoch: $0) > window }
    return recent.count
  }

  /// The delay before a restart. If `first` is zero, the first restart is immediate and later ones back off from one
  /// second, so that a crashing container never spins. If `first` is above a minute, it is used unchanged.
  private static func delay(first: Duration, step: Int) -> Duration {
    if first >= longestDelay { return first }
    if first <= .zero { return step == 0 ? .zero : delay(first: .seconds(1), step: step - 1) }
    var delay = first
    for _ in 0..<step where delay < longestDelay { delay = min(delay * 2, longestDelay) }
    return delay
  }
}
