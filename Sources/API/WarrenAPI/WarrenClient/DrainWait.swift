import ClusterModel
import GRPCCore

/// Waits until nothing is left on a node that drains.
package struct DrainWait {
  let client: WarrenClient
  let node: String
  private let report: @Sendable (DrainProgress) -> Void

  /// - Parameter report: called after each change of a task.
  package init(client: WarrenClient, node: String, report: @escaping @Sendable (DrainProgress) -> Void = { _ in }) {
    self.client = client
    self.node = node
    self.report = report
  }

  /// - Throws: `deadlineExceeded` with what holds it up, `failedPrecondition` when somebody has ended the drain.
  package func run(timeout: Duration) async throws {
    do {
      try await withDeadline(timeout) {
        try await withCancellation(when: { try await activation() }) { try await follow() }
      }
    } catch is DeadlineExceeded {
      throw WarrenError(
        .deadlineExceeded,
        "\(node) was not drained within \(DurationText.format(timeout)); it continues; see 'warren task list', 'warren node inspect \(node)'"
      )
    }
  }

  /// Returns once the node drains no longer, of which the watch says nothing.
  func activation() async throws -> WarrenError {
    while true {
      try await Task.sleep(for: .seconds(1))
      // Whether a manager answers is seen by who follows the tasks.
      let found = try? await client.node(node)
      guard let found, found.availability != .drain else { continue }
      return WarrenError(
        .failedPrecondition, "\(node) was not drained; it was activated meanwhile; see 'warren node inspect \(node)'")
    }
  }

  /// A lost connection is taken up again, since the watch starts with everything there is.
  private func follow() async throws {
    while true {
      do {
        if try await watch() { return }
      } catch let error as WarrenError where error.code == .unavailable {}
      // The manager may be restarting.
      try await Task.sleep(for: .milliseconds(300))
    }
  }

  /// False when the stream ended before.
  private func watch() async throws -> Bool {
    try await client.stream { stub in
      try await stub.watchTasks(.init()) { response in
        var progress = DrainProgress(node: node)
        for try await change in response.messages {
          progress.apply(change)
          guard progress.isSynced else { continue }
          report(progress)
          if progress.isDone { return true }
        }
        return false
      }
    }
  }
}
