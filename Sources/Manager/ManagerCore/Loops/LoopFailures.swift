package import ClusterModel
import ClusterStore
import NIOConcurrencyHelpers

/// Tracks which of the leader's loops are failing. This is kept in memory, because the usual cause of failure is that
/// the store cannot be written.
package struct LoopFailures: Sendable {
  struct Key: Hashable {
    let loop: String
    let subject: String
  }

  private let streaks = NIOLockedValueBox<[Key: FailureStreak]>([:])

  package init() {}

  /// - Returns: the number of failures in a row, if this failure should be logged; otherwise nil.
  func add(_ error: any Error, to key: Key, in context: LoopContext) -> Int? {
    let first = FailureStreak(since: context.store.now(), clock: context.clock)
    return streaks.withLockedValue { $0[key, default: first].add(error) ? $0[key]?.count : nil }
  }

  func remove(_ key: Key) -> FailureStreak? { streaks.withLockedValue { $0.removeValue(forKey: key) } }

  package func removeAll() { streaks.withLockedValue { $0 = [:] } }

  /// One condition for each loop that keeps failing. Loops with the same name share a condition.
  package var conditions: [Condition] {
    let persistent = streaks.withLockedValue { $0 }.filter(\.value.isPersistent).map { ($0.key.loop, $0.value) }
    return Dictionary(persistent) { $0.since <= $1.since ? $0 : $1 }.map { loop, streak in
      var condition = Condition(
        "loop-failing", .critical, .cluster, incident: "loop-\(loop)", since: streak.since,
        summary: "the leader's background work '\(loop)' keeps failing",
        nextStep: "look for loop.failed in the log of the leader, which 'warren cluster info' names")
      condition.detail = streak.reason
      return condition
    }
  }
}
