import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI

struct ServiceList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the services.",
    discussion: example("warren service list", "warren service list --watch"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await watching.show(options.settings, kinds: [.service, .task]) { client in
      try await format.render(client.allServices(options.callOptions), as: ServiceRow.init)
    }
  }
}
