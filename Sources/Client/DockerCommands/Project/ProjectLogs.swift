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

  /// How far the logs of one service have been read.
  private final class Reading: Sendable {
    let request: Warren_V1_ServiceLogsRequest
    let serviceName: String
    /// The position in each task's log, by task id.
    let marks = Mutex<[String: LogMark]>([:])
    /// The positions at which the current call began. They are used up as its lines are skipped.
    let printed = Mutex<[String: LogMark]>([:])

    init(of serviceID: String, named name: String, _ request: Warren_V1_ServiceLogsRequest) {
      var request = request
      request.service = serviceID
      self.request = request
      serviceName = name
    }

    /// Advances the positions, and returns the entries that no earlier call has printed.
    func record(_ entries: [Warren_V1_LogEntry], isTail: Bool) -> [Warren_V1_LogEntry] {
      entries.filter { entry in
        let time = Timestamp(wire: entry.at)
        if printed.withLock({ $0.isEmpty ? false : $0[entry.taskID]?.covers(time) }) == true { return false }
        marks.withLock { marks in
          if marks[entry.taskID]?.advance(to: time) == nil { marks[entry.taskID] = LogMark(at: time, isTail: isTail) }
        }
        return true
      }
    }
  }

  /// Keeps the long lines of two services from interleaving.
  private static let output = Mutex(())

  /// Prints the logs of all services. An error, such as an unreachable node, is thrown only at the end.
  func print(_ client: WarrenClient) async throws {
    var failure: (any Error)?
    for service in services {
      let reading = Reading(of: service.id, named: service.spec.name, request)
      do { try await read(reading, reading.request, over: client) } catch { failure = error }
    }
    if let failure { throw failure }
  }

  /// Follows the logs until `body` ends, and then prints any lines that had not arrived yet.
  /// - Parameter body: gets a function that also follows the service of a container which has appeared since.
  func follow<Value: Sendable>(
    during body: (_ add: (ProjectContainer) -> Void) async throws -> Value
  ) async throws -> Value {
    Terminal.endWithReader()
    var readings = services.map { Reading(of: $0.id, named: $0.spec.name, request) }
    var whole = request
    whole.clearTail()
    let result = await withTaskGroup(of: Void.self, returning: Result<Value, any Error>.self) { group in
      defer { group.cancelAll() }
      for reading in readings { group.addTask { await follow(reading) } }
      do {
        return .success(
          try await body { container in
            let id = container.task.serviceID.rawValue
            if readings.contains(where: { $0.request.service == id }) { return }
            let reading = Reading(of: id, named: container.task.serviceName, whole)
            readings.append(reading)
            group.addTask { await follow(reading) }
          })
      } catch { return .failure(error) }
    }
    for reading in readings { await finish(reading) }
    return try result.get()
  }

  private func follow(_ reading: Reading) async {
    var following = reading.request
    following.follow = true
    await reportingFailure(of: reading) { try await read(reading, following) }
  }

  private func finish(_ reading: Reading) async {
    var rest = reading.request
    // The last lines of the log would leave a gap after those that have been printed.
    if rest.hasTail, let since = reading.marks.withLock({ $0.values.map(\.at).min() }) {
      rest.clearTail()
      rest.since = since.wire
    }
    await reportingFailure(of: reading) { try await read(reading, rest) }
  }

  private func reportingFailure(of reading: Reading, _ work: () async throws -> Void) async {
    do { try await work() } catch {
      if Task.isCancelled || error is ExitCode || ErrorKind(error) == .notFound { return }
      Terminal.notes(["lines of \(reading.serviceName) may be missing; \(error)"])
    }
  }

  /// Prints the lines that no earlier call has printed.
  /// - Parameter client: nil makes a new connection, and another after each restart of the daemon.
  private func read(
    _ reading: Reading, _ request: Warren_V1_ServiceLogsRequest, over client: WarrenClient? = nil
  ) async throws {
    reading.printed.withLock { printed in printed = reading.marks.withLock { $0 } }
    let width = services.map { label(of: $0.spec.name, number: "1").count }.max() ?? 0
    try await LogSubscription { entries in
      let new = reading.record(entries, isTail: request.hasTail).filter(includes)
      try Self.output.withLock { _ in try show(new, width: width) }
    } onNote: {
      Terminal.notes([$0])
    }.run(request, .defaults) { body in
      if let client { try await body(client) } else { try await project.options.withClient(body) }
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
