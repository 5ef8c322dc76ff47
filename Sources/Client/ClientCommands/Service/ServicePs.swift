import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI

struct ServicePs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the tasks of a service.",
    discussion: example("warren service ps web", "warren service ps web --all --watch"))

  @Argument(help: "Name or id of the service.", completion: .serviceNames) var name: String
  @Flag(name: .shortAndLong, help: "Show tasks that were replaced or stopped, too.") var all = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await watching.show(options.settings, kinds: [.task, .node]) { client in
      let tasks = try await client.allTasks(service: name, currentOnly: !all, options.callOptions)
      let nodes = try await client.allNodes(options.callOptions)
      let text = try format.render(tasks, rows: TaskRow.rows(tasks, nodes: nodes))
      guard format.isText else { return text }
      let service = try await client.service(name, options.callOptions)
      if service.waitingFor.isEmpty { return text + (service.nextRunWords.map { "\(name): \($0)\n" } ?? "") }
      let head = tasks.isEmpty ? "No tasks yet: " : text + "The update of "
      return head + "\(service.spec.name) \(service.waitingWords)\n"
    }
  }
}
