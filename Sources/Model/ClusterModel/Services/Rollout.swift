/// The progress of the latest change of a service's template, from one revision to another. The leader advances it from
/// stored state alone, so a rollout continues after a change of leader.
package struct Rollout: Hashable, Sendable {
  package enum Kind: UInt8, Sendable { case update = 1, rollback }
  package enum State: UInt8, Sendable {
    case running = 1, paused, completed
    /// A canary or blue-green rollout is waiting for a user to promote it.
    case staged
    /// Blue-green only: the new tasks serve, and the old ones are kept idle.
    case promoted
  }

  package var kind: Kind
  package var state = State.running
  /// The strategy that the update policy had when the rollout began. A rollback always uses `rolling`.
  package var strategy = UpdatePolicy.Strategy.rolling
  /// The revision that a rollback returns to. Usually it is the last revision that was rolled out completely, or the
  /// service's first. If this rollout interrupted a rollback, it is that rollback's target.
  package var from: UInt64
  package var to: UInt64
  package var startedAt: Timestamp
  package var endedAt: Timestamp?
  /// Why the rollout is paused or staged, or why it is a rollback. For display.
  package var message = ""
  /// Whether a failure, and not a user, paused the rollout. If so, the next deploy of the service's stack resumes it.
  package var isPausedByFailure = false
  /// Whether a failed update, and not a user, started this rollback.
  package var isRolledBackByFailure = false
  /// Whether the rollout only moves tasks between nodes. Such a rollout keeps the previous rollout's `from`.
  package var isRebalance = false
  /// Whether the leader began this rebalance by itself. A failure then ends it, and pauses nothing.
  package var isAutomatic = false
  /// The number of new tasks that have failed since the rollout began or was last resumed.
  package var failures = 0
  /// Every task that has been counted as failed since the rollout began, oldest first.
  package var failedTasks: [TaskID] = []
  /// The last log lines of the task that failed last.
  package var lastLines: [String] = []
  /// The number of times that a canary has been promoted.
  package var promotions = 0
  /// When a blue-green rollout was promoted.
  package var promotedAt: Timestamp?
  /// The minimum readiness timeout for a new task. It overrides a shorter health check timeout. `stack update` sets it.
  package var patience = Duration.zero
  package var unknown = UnknownFields()

  package init(_ kind: Kind, from: UInt64, to: UInt64, at time: Timestamp) {
    self.kind = kind
    self.from = from
    self.to = to
    startedAt = time
  }

  /// The failed tasks that count towards the policy's allowed failure ratio, and so do not block the rollout. Resuming
  /// a rollout retries earlier failures, so tasks that failed before the last resume are not included.
  package var toleratedTasks: [TaskID] { Array(failedTasks.suffix(failures)) }

  package var isOver: Bool { state == .completed }

  package var isBlueGreen: Bool { if case .blueGreen = strategy { true } else { false } }

  /// The number of replicas that a canary rollout may update before it waits to be promoted. Nil means all replicas.
  /// - Parameter total: the number of replicas of the service.
  package func share(of total: Int) -> Int? {
    guard case .canary(let weights) = strategy, promotions < weights.count else { return nil }
    let share = max(1, (total * weights[promotions] + 99) / 100)
    return share < total ? share : nil
  }
}

/// An earlier template of a service, to which the service can return.
package struct ServiceRevision: Hashable, Sendable {
  package var number: UInt64
  package var task: TaskSpec
  /// When the template became the service's current one.
  package var madeAt: Timestamp
  package var unknown = UnknownFields()

  package init(number: UInt64, task: TaskSpec, madeAt: Timestamp) {
    self.number = number
    self.task = task
    self.madeAt = madeAt
  }
}
