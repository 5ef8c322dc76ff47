import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct StackPs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the tasks of a stack.", discussion: example("warren stack ps shop --watch"))

  @Argument(help: ArgumentHelp(StackLookup.nameHelp)) var name: String?
  @Flag(name: .shortAndLong, help: "Show tasks that were replaced or stopped, too.") var all = false
  @OptionGroup var lookup: StackLookup
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    let name = try name ?? lookup.name()
    try await watching.show(options.settings, kinds: [.task, .node]) { client in
      let services = try await client.services(ofStack: name, options.callOptions)
      let tasks = try await client.allTasks(of: services, currentOnly: !all, options.callOptions)
      let rows = TaskRow.rows(tasks, nodes: try await client.allNodes(options.callOptions))
      let text = try format.render(tasks, rows: rows)
      guard format.isText else { return text }
      return text + services.filter { !$0.waitingFor.isEmpty }.map { "\($0.spec.name) \($0.waitingWords)\n" }.joined()
    }
  }
}
