package import ClusterModel
import CommandKit
import GRPCCore
package import WarrenAPI
package import WarrenProto

/// Watches the state of a one-off task.
package struct RunWatch {
  let client: WarrenClient
  let options: ClientSettings
  let first: Warren_V1_Task

  package init(client: WarrenClient, options: ClientSettings, first: Warren_V1_Task) {
    self.client = client
    self.options = options
    self.first = first
  }

  /// Waits until the task has reached `goal` or a later state, and returns the task.
  package func wait(until goal: TaskState) async throws -> Warren_V1_Task {
    let name = first.displayName
    do {
      return try await untilInterrupted(with: WarrenError(.cancelled, "stopped waiting for \(name)")) {
        guard let timeout = options.timeout else { return try await follow(until: goal) }
        return try await withDeadline(timeout) { try await follow(until: goal) }
      }
    } catch is DeadlineExceeded {
      throw WarrenError(.deadlineExceeded, "\(name) was not \(goal) in time; allow more with --timeout")
    }
  }

  /// Asks the leader to stop the one-off task. Errors are ignored, because the cluster stops an abandoned task anyway.
  func end() async {
    let request = Warren_V1_EndRunRequest.with {
      $0.task = first.id
      $0.remove = first.run.remove
    }
    _ = try? await client.call { try await $0.endRun(request, options: .limited(to: .seconds(5))) }
  }

  /// The watch ends the wait without delay. The slow poll beside it explains a long wait, and notices a removed task or
  /// a cluster that does not answer.
  private func follow(until goal: TaskState) async throws -> Warren_V1_Task {
    try await firstToEnd({ try await poll(until: goal) }, { try await watch(until: goal) })
  }

  /// Returns the task when it reaches `goal`. If the stream ends before that, this waits until it is cancelled.
  private func watch(until goal: TaskState) async throws -> Warren_V1_Task {
    let (arrivals, arrival) = AsyncStream.makeStream(of: Warren_V1_Task.self)
    try? await client.followTasks(ofService: first.serviceID) { change in
      guard change.kind == .updated, change.task.id == first.id,
        let state = try? TaskStatus(wire: change.task.status).state, state >= goal
      else { return true }
      arrival.yield(change.task)
      return false
    }
    for await task in arrivals { return task }
    throw CancellationError()
  }

  private func poll(until goal: TaskState) async throws -> Warren_V1_Task {
    let start = ContinuousClock.now
    var task = first
    var told: Set<String> = [""]
    var pauses = ExponentialBackoff(.milliseconds(50)...(.milliseconds(250)))
    while try TaskStatus(wire: task.status).state < goal {
      let isSlow = .now - start > .seconds(2)
      if isSlow, told.insert(task.status.message).inserted {
        Terminal.safeNote("\(task.displayName): \(task.status.words)")
      }
      try await Task.sleep(for: pauses.next())
      do {
        task = try await client.task(first.id, options.callOptions)
      } catch let error where ErrorKind(error) == .notFound {
        guard task.status.state == .pending, !task.status.message.isEmpty else {
          task.status.state = .shutdown
          task.status.message = "it was removed"
          return task
        }
        throw WarrenError(.failedPrecondition, "nothing was run; no node fits; \(task.status.message)")
      }
    }
    return task
  }
}
