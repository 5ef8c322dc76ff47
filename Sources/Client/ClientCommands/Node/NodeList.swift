import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI

struct NodeList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the nodes.",
    discussion: example("warren node list", "warren node list -o json"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await watching.show(options.settings.acceptingOldManagers, kinds: [.node, .task]) { client in
      try await format.render(client.allNodes(options.callOptions), as: NodeRow.init)
    }
  }
}
