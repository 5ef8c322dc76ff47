import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct TaskStop: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stop", abstract: "Stop a one-off command or the run of a job, or give up a task on a lost node.",
    discussion: example(
      "warren task stop 3kq9",
      note: "A task that must not run twice is not replaced while its node is down. "
        + "Give it up only if that machine is off."))

  @Argument(help: "Id of the task, or its first characters.", completion: .taskNames) var id: String
  @OptionGroup var options: GlobalOptions

  func run() async throws {
    try await options.withClient { client in
      let call = options.callOptions
      var task = try await client.task(id, call)
      let request = Warren_V1_EndRunRequest.with { $0.task = task.id }
      _ = try await client.call { try await $0.endRun(request, options: call) }
      if task.status.state != .pending {
        task = try await RunWatch(client: client, options: options.settings, first: task).wait(until: .complete)
      }
      if task.status.state == .orphaned { Terminal.note("warning: it may run on until node \(task.nodeID) is back") }
      Terminal.line("✓ Task stopped: \(task.displayName)")
    }
  }
}
