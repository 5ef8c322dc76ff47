import NIOConcurrencyHelpers

/// Runs the jobs of each standby group one at a time. By default a new job cancels the group's earlier preemptible
/// jobs.
final class GroupJobs: Sendable {
  private struct Job {
    var number: Int
    var isPreemptible: Bool
    var cancel: @Sendable () -> Void
    var wait: @Sendable () async -> Void
  }

  private struct State {
    var jobs: [String: [Job]] = [:]
    var count = 0
  }

  private let state = NIOLockedValueBox(State())

  func isBusy(_ group: String) -> Bool { state.withLockedValue { $0.jobs[group] != nil } }

  /// Cancels the group's preemptible jobs.
  func preempt(_ group: String) {
    for job in state.withLockedValue({ $0.jobs[group] ?? [] }) where job.isPreemptible { job.cancel() }
  }

  /// Runs `work` when all earlier jobs have ended.
  /// - Parameter preempts: whether to cancel the earlier jobs that are preemptible.
  func run<Value: Sendable>(
    _ group: String, isPreemptible: Bool, preempts: Bool = true,
    _ work: @escaping @Sendable () async throws -> Value
  ) async throws -> Value {
    let task = state.withLockedValue { state in
      state.count += 1
      let task = Task { [earlier = state.jobs[group] ?? [], number = state.count] in
        defer { remove(number, of: group) }
        for job in earlier where job.isPreemptible && preempts { job.cancel() }
        for job in earlier { await job.wait() }
        try Task.checkCancellation()
        return try await work()
      }
      state.jobs[group, default: []].append(
        Job(
          number: state.count, isPreemptible: isPreemptible, cancel: { task.cancel() },
          wait: { _ = await task.result }))
      return task
    }
    return try await withTaskCancellationHandler {
      try await task.value
    } onCancel: {
      task.cancel()
    }
  }

  private func remove(_ number: Int, of group: String) {
    state.withLockedValue { state in
      state.jobs[group]?.removeAll { $0.number == number }
      if state.jobs[group]?.isEmpty == true { state.jobs[group] = nil }
    }
  }
}
