import ClusterModel
package import CommandKit
import SwiftProtobuf
package import WarrenAPI
package import WarrenProto

package enum ProcessListing {
  private struct Row: ListDisplayable {
    static let header = ["TASK", "NODE", "USER", "PID", "PPID", "MEMORY", "TIME", "ELAPSED", "CMD"]
    static let emptyText = "No processes found"

    let task: Warren_V1_Task
    let process: Warren_V1_TaskProcess

    var identifier: String { String(process.pid) }
    var cells: [String] {
      [
        task.displayName, task.nodeID, process.user, identifier, String(process.parentPid),
        ByteCount.text(process.residentBytes), DurationText.format(.seconds(process.cpuTime.seconds)),
        DurationText.format(.seconds(process.age.seconds)), process.command,
      ]
    }
  }

  /// Prints the processes of each running task. If a node was unreachable, throws after printing the other tasks.
  package static func show(
    of services: [String], format: OutputFormat = .table, quiet: Bool = false, client: WarrenClient,
    options: ClientSettings
  ) async throws {
    let tasks = try await TaskChoice.running(of: services, client: client, options: options)
    try await show(tasks: tasks, format: format, quiet: quiet, client: client, options: options)
  }

  package static func show(
    tasks: [Warren_V1_Task], format: OutputFormat = .table, quiet: Bool = false, client: WarrenClient,
    options: ClientSettings
  ) async throws {
    var rows: [Row] = []
    var failure: WarrenError?
    for task in tasks {
      do {
        let request = Warren_V1_ListProcessesRequest.with { $0.task = task.id }
        let answer = try await client.call { try await $0.listProcesses(request, options: options.callOptions) }
        rows += answer.processes.map { Row(task: task, process: $0) }
      } catch let error as WarrenError {
        let hasEnded = error.code == .notFound || error.code == .failedPrecondition
        if !hasEnded { failure = failure ?? error }
      }
    }
    if let failure, rows.isEmpty { throw failure }
    Terminal.write(
      try Output.render(
        rows.map(\.process), rows: rows, format: format, quiet: quiet,
        bold: Terminal.Stream.output.takesStyles))
    if let failure { throw failure }
  }
}
