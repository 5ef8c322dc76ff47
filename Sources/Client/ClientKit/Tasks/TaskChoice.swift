import ClusterModel
import SwiftProtobuf
package import WarrenAPI
package import WarrenProto

/// Which tasks of a service a command is for.
package enum TaskChoice: Sendable, Equatable {
  case any
  case slot(Int)
  /// The task with this id or id prefix.
  case task(String)

  /// Returns the selected tasks, ordered by replica number. Throws if a specific replica or task is not found.
  func tasks(of service: String, client: WarrenClient, options: ClientSettings) async throws -> [Warren_V1_Task] {
    let call = options.callOptions
    let advice = "see: warren service ps \(service)"
    if case .task(let id) = self {
      let task = try await client.task(id, call)
      let owner = try await client.service(service, call)
      if task.serviceID == owner.id { return [task] }
      throw WarrenError(
        .notFound, "service \(service) has no task \(id), which is one of \(task.serviceName); \(advice)")
    }
    let tasks = try await client.allTasks(service: service, currentOnly: true, call).filter { !$0.hasRun }
    guard case .slot(let slot) = self else { return tasks }
    // A global service has no replica numbers, so `slot` is then a position in its task list. If an update has left two
    // tasks for the same replica, prefer the running task.
    let matches = tasks.enumerated().filter { slot == ($1.slot == 0 ? $0 + 1 : Int($1.slot)) }.map(\.element)
    if let task = matches.first(where: { $0.status.state == .running }) ?? matches.first { return [task] }
    throw WarrenError(.notFound, "service \(service) has no replica \(slot); \(advice)")
  }

  package static func running(
    of services: [String], client: WarrenClient, options: ClientSettings
  ) async throws -> [Warren_V1_Task] {
    var tasks: [Warren_V1_Task] = []
    for service in services { tasks += try await Self.any.tasks(of: service, client: client, options: options) }
    var seen: Set<String> = []
    return tasks.filter { $0.status.state == .running && seen.insert($0.id).inserted }
  }
}
