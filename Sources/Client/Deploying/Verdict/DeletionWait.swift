package import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import Synchronization
package import WarrenAPI
package import WarrenProto

/// Waits until a deleted service is gone, and shows how many of its tasks are left. A deletion cannot fail, so this
/// needs no verdict, and works with managers of every release.
private final class DeletionWait: Sendable {
  private let client: WarrenClient
  private let options: ClientSettings
  private let service: Warren_V1_Service
  private let state = Mutex((progress: DeletionProgress(), printer: ProgressPrinter.standardError()))

  init(of service: Warren_V1_Service, _ client: WarrenClient, _ options: ClientSettings) {
    self.client = client
    self.options = options
    self.service = service
  }

  func wait() async throws {
    defer { state.withLock { $0.printer.finish() } }
    let name = service.spec.name
    let next = "the service's deletion continues; see 'warren service ps \(name)'"
    let stopped = WarrenError(.cancelled, "stopped waiting for \(name); \(next)")
    do {
      try await untilInterrupted(with: stopped, reportsSignal: false) { [self] in
        try await withDeadline(options.convergenceTimeout) { [self] in try await follow() }
      }
    } catch is DeadlineExceeded {
      let progress = state.withLock { $0.progress }
      throw WarrenError(
        .deadlineExceeded,
        "\(name) was not deleted within \(DurationText.format(options.convergenceTimeout)) (\(progress.countText)); "
          + (progress.reason.map { "\($0); " } ?? "") + next)
    }
  }

  /// Waits until the tasks are gone, and then until the service is gone. Only then can its name be used again.
  private func follow() async throws {
    try await client.followTasks(ofService: service.id) { [self] in show($0) }
    while try await unlessMissing({ try await client.service(service.id, options.callOptions) }) != nil {
      try await Task.sleep(for: .milliseconds(30))
    }
  }

  /// Shows a change, and returns whether any tasks may remain.
  private func show(_ change: Warren_V1_WatchTasksResponse) -> Bool {
    state.withLock { state in
      if let line = state.progress.apply(change) { state.printer.change(line) }
      let progress = state.progress
      if progress.isSynced {
        state.printer.show(
          name: service.spec.name, done: 0, of: progress.count, count: progress.countText, reason: progress.reason)
      }
      return !progress.isDone
    }
  }
}

extension WarrenClient {
  package func waitUntilGone(_ service: Warren_V1_Service, _ options: ClientSettings) async throws {
    try await DeletionWait(of: service, self, options).wait()
  }
}
