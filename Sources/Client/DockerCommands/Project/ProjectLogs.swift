import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import Manifests
import Synchronization
import WarrenAPI
import WarrenProto

/// Prints the logs of services as Compose does: both streams on standard output, after the container's name.
struct ProjectLogs: Sendable {
  let project: Project
  let services: [Warren_V1_Service]
  var request = Warren_V1_ServiceLogsRequest()
  var hasPrefix = true
  var hasTimestamps = false
  /// Whether a container's standard error goes to standard error, as with `docker run`.
  var keepsStreams = false
  var includes: @Sendable (Warren_V1_LogEntry) -> Bool = { _ in true }

  /// Keeps the long lines of two services from interleaving.
  private static let output = Mutex(())

  /// Prints the logs of all services. An error, such as an unreachable node, is thrown only at the end.
  func print(_ client: WarrenClient) async throws {
    var failure: (any Error)?
    for service in services {
      var request = request
      request.service = service.id
      do { try await subscription().run(request, .defaults) { try await $0(client) } } catch { failure = error }
    }
    if let failure { throw failure }
  }

  /// Follows the logs until `body` ends, and then prints any lines that had not arrived yet.
  /// - Parameter body: gets a function that also follows the service of a container which has appeared since.
  func follow<Value: Sendable>(
    during body: (_ add: (ProjectContainer) -> Void) async throws -> Value
  ) async throws -> Value {
    Terminal.endWithReader()
    var followed = Set(services.map(\.id))
    var whole = request
    whole.clearTail()
    return try await withTaskGroup(of: Void.self, returning: Result<Value, any Error>.self) { group in
      defer { group.cancelAll() }
      for service in services { group.addTask { await follow(service.id, named: service.spec.name, request) } }
      do {
        return .success(
          try await body { [whole] container in
            let task = container.task
            guard followed.insert(task.serviceID.rawValue).inserted else { return }
            group.addTask { await follow(task.serviceID.rawValue, named: task.serviceName, whole) }
          })
      } catch { return .failure(error) }
    }.get()
  }

  /// Follows one service until the task is cancelled, and then prints the lines that had not arrived yet.
  private func follow(_ serviceID: String, named name: String, _ request: Warren_V1_ServiceLogsRequest) async {
    let subscription = subscription()
    let read = { @Sendable (follows: Bool) in
      var request = request
      request.service = serviceID
      request.follow = follows
      try await subscription.run(request, .defaults) { try await project.options.withClient($0) }
    }
    do {
      // A new `Task` is not cancelled with this one. A tail cannot be resumed among its first lines, so read it whole.
      if request.tail > 0 { try? await Task { try await read(false) }.value }
      do { try await read(true) } catch  where Task.isCancelled {}
      if Task.isCancelled { try await Task { try await read(false) }.value }
    } catch {
      if !(error is ExitCode) { Terminal.notes(["lines of \(name) may be missing; \(error)"]) }
    }
  }

  private func subscription() -> LogSubscription {
    let width = services.map { label(of: $0.spec.name, number: "1").count }.max() ?? 0
    return LogSubscription { entries in
      try Self.output.withLock { _ in try show(entries.filter(includes), width: width) }
    } onNote: {
      Terminal.notes([$0])
    }
  }

  private func label(of serviceName: String, number: String) -> String {
    let key = project.key(serviceName)
    return project.entry(key)?.containerName ?? "\(key)-\(number)"
  }

  private func show(_ entries: [Warren_V1_LogEntry], width: Int) throws {
    var output = LineBuffer()
    var prefixes: [String: String] = [:]
    for entry in entries {
      if hasPrefix, prefixes[entry.taskID] == nil { prefixes[entry.taskID] = prefix(of: entry, width: width) }
      let text = entry.text(after: prefixes[entry.taskID] ?? "", withTime: hasTimestamps)
      output.append(text, to: keepsStreams && entry.stream == .stderr ? .error : .output)
    }
    try output.show()
  }

  private func prefix(of entry: Warren_V1_LogEntry, width: Int) -> String {
    let label = label(of: entry.serviceName, number: entry.slot > 0 ? "\(entry.slot)" : entry.nodeID)
    return label + String(repeating: " ", count: max(0, width - label.count)) + "  | "
  }
}
