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
  var includes: @Sendable (Warren_V1_LogEntry) -> Bool = { _ in true }

  /// The time of the last line that was read, by task id.
  private final class Positions: Sendable {
    let times = Mutex<[String: Timestamp]>([:])
  }

  /// Prints the logs of all services. An error, such as an unreachable node, is thrown only at the end.
  func print(_ client: WarrenClient) async throws {
    var failure: (any Error)?
    for service in services {
      do { try await read(service, request, Positions(), over: client) } catch { failure = error }
    }
    if let failure { throw failure }
  }

  /// Follows the logs until `body` ends, and then prints any lines that had not arrived yet.
  func follow<Value: Sendable>(during body: () async throws -> Value) async throws -> Value {
    Terminal.endWithReader()
    let positions = Positions()
    var following = request
    following.follow = true
    let result = await withTaskGroup(of: Void.self, returning: Result<Value, any Error>.self) { [following] group in
      defer { group.cancelAll() }
      for service in services {
        group.addTask {
          do { try await read(service, following, positions) } catch {
            if Task.isCancelled || error is ExitCode || ErrorKind(error) == .notFound { return }
            Terminal.notes(["the log of \(service.spec.name) is no longer followed; \(error)"])
          }
        }
      }
      do { return .success(try await body()) } catch { return .failure(error) }
    }
    for service in services { try? await read(service, request, positions) }
    return try result.get()
  }

  /// - Parameter client: nil makes a new connection, and another after each restart of the daemon.
  private func read(
    _ service: Warren_V1_Service, _ request: Warren_V1_ServiceLogsRequest, _ positions: Positions,
    over client: WarrenClient? = nil
  ) async throws {
    var request = request
    request.service = service.id
    let printed = positions.times.withLock { $0 }
    let width = services.map { label(of: $0.spec.name, number: "1").count }.max() ?? 0
    try await LogSubscription { entry in
      let time = Timestamp(wire: entry.at)
      if let last = printed[entry.taskID], time <= last { return }
      positions.times.withLock { times in
        times[entry.taskID] = max(time, times[entry.taskID] ?? time)
        // Write under the lock, so that long lines of two services do not interleave.
        if includes(entry) { Terminal.write(bytes: line(entry, width: width)) }
      }
      try Terminal.show("")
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

  private func line(_ entry: Warren_V1_LogEntry, width: Int) -> [UInt8] {
    let label = label(of: entry.serviceName, number: entry.slot > 0 ? "\(entry.slot)" : entry.nodeID)
    let prefix = hasPrefix ? label + String(repeating: " ", count: max(0, width - label.count)) + "  | " : ""
    let time = hasTimestamps ? "\(entry.at.rfc3339) " : ""
    return Array((prefix + time).utf8) + Array(entry.line) + [UInt8(ascii: "\n")]
  }
}
