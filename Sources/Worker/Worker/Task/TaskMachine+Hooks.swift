import ClusterModel

extension TaskMachine {
  /// Resets the `post_start` state for a new container. As under Compose, hooks that succeeded do not run again while
  /// the container's files are kept.
  mutating func resetPostStart() {
    record.status.postStartFailure = ""
    if !record.task.spec.container.options.keepsFiles { record.status.isPostStartDone = false }
  }

  var duePostStart: [Action] {
    container.task.awaitsPostStart && record.status.postStartFailure.isEmpty ? [.runPostStart] : []
  }

  /// Records the result of the `post_start` hooks. After a failure the container keeps running, as under Compose, but
  /// the deploy fails.
  mutating func postStartEnded(failure: String?) -> [Action] {
    record.status.isPostStartDone = failure == nil
    record.status.postStartFailure = failure.map { "post_start \($0)" } ?? ""
    return [.save, .report(record.status)]
  }
}
