/// The outcome of a rollout that a client waits for.
package struct RolloutOutcome {
  /// A rollback has replaced the awaited update.
  package let isUndone: Bool
  /// Why waiting longer cannot help, and what to do. Nil if the rollout has succeeded or still can.
  package private(set) var failure: String?

  /// - Parameter wayBack: the command that undoes the whole deploy, if there is one.
  package init(of awaited: Rollout, current: Rollout, service name: String, wayBack: String? = nil) {
    isUndone = awaited.kind == .update && current.kind == .rollback && current.from == awaited.to
    // Use `<=`, not `==`: a leader moves the start time back if that time is ahead of the leader's clock.
    let isSame = current.to == awaited.to && current.startedAt <= awaited.startedAt
    let paused = "\(name) is paused; \(current.message); resume with 'warren service resume \(name)'"
    if !isUndone, !isSame {
      failure = "another change of \(name) took over, to revision \(current.to); see 'warren service history \(name)'"
    } else if isUndone, current.isOver {
      let rest = wayBack.map { "; return the rest of the stack with '\($0)'" } ?? ""
      failure =
        "the update of \(name) was rolled back; \(current.message); it is at revision \(current.to) again\(rest)"
    } else if current.state == .paused {
      let back = wayBack ?? "warren service rollback \(name)"
      failure =
        current.isRebalance ? "rebalancing \(paused)" : "the \(current.kind) of \(paused) or undo with '\(back)'"
    }
  }
}

extension Rollout {
  /// The name of the task that `lastLines` are from. A failure's `message` begins with it.
  package var failedTaskName: String { String(message.prefix { $0 != " " }) }
}
