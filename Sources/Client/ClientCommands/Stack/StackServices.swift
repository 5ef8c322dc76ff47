import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI

struct StackServices: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "services", abstract: "List the services of a stack.",
    discussion: example("warren stack services shop"))

  @Argument(help: ArgumentHelp(StackLookup.nameHelp)) var name: String?
  @OptionGroup var lookup: StackLookup
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    let name = try name ?? lookup.name()
    try await watching.show(options.settings, kinds: [.service, .task]) { client in
      try await format.render(client.services(ofStack: name, options.callOptions), as: ServiceRow.init)
    }
  }
}
