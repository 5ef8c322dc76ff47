/// The outcome of a rollout that a client waits for.
package struct RolloutOutcome {
  /// Whether a rollback has replaced the awaited update.
  package let isUndone: Bool
  /// A message that explains why the rollout will not succeed, and what to do. Nil if it has succeeded or still can.
  package private(set) var failure: String?

  /// - Parameter wayBack: the command that undoes the whole deploy, if there is one.
  package init(of awaited: Rollout, current: Rollout, service name: String, wayBack: String? = nil) {
    isUndone = awaited.kind == .update && current.kind == .rollback && current.from == awaited.to
    // Use `<=`, not `==`, because the leader corrects a start time that lies in the future to an earlier time.
    let isSame = current.to == awaited.to && current.startedAt <= awaited.startedAt
    if !isUndone, !isSame {
      failure = "another change of \(name) took over, to revision \(current.to); see 'warren service history \(name)'"
    } else if isUndone, current.isOver {
      let rest = wayBack.map { "; return the rest of the stack with '\($0)'" } ?? ""
      failure =
        "the update of \(name) was rolled back; \(current.message); it is at revision \(current.to) again\(rest)"
    } else if current.state == .paused {
      let back = wayBack ?? "warren service rollback \(name)"
      let paused = "\(name) is paused; \(current.message)"
      let resume = "resume with 'warren service resume \(name)'"
      // The undo comes first, because a resumed rollout fails again as long as the cause remains.
      failure =
        current.isRebalance
        ? "rebalancing \(paused); \(resume)"
        : "the \(current.kind) of \(paused); undo with '\(back)'; or, once the cause is gone, \(resume)"
    }
  }
}

extension Rollout {
  /// The name of the task whose log is in `lastLines`. After a failure, `message` begins with that name.
  package var failedTaskName: String { String(message.prefix { $0 != " " }) }
}
