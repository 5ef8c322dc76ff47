import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct TaskInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show everything about a task.",
    discussion: example("warren task inspect 3kq9", "warren task inspect 3kq9 -o yaml"))

  @Argument(help: "Id of the task, or its first characters.", completion: .taskNames) var id: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let task = try await options.withClient { try await $0.task(id, options.callOptions) }
    let exit = task.status.hasLastExit ? "\(task.status.lastExit.code) (\(task.status.lastExit.reason))" : ""
    let head = [
      ("Name", task.displayName), ("ID", task.id), ("Node", task.nodeID), ("State", task.status.words),
      ("Address", task.status.address), ("Last exit", exit),
    ]
    try format.print(task, id: task.id, head: head)
  }
}
