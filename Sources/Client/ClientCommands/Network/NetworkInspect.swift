import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct NetworkInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show everything about a network.",
    discussion: example("warren network inspect backend"))

  @Argument(help: "Name or id.", completion: .networkNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let network = try await options.withClient { try await $0.network(name, options.callOptions) }
    let head = [
      ("Name", network.name), ("ID", network.id), ("Internal", network.internal ? "yes" : "no"),
      ("Services", network.services.joined(separator: ", ")),
    ]
    try format.print(network, id: network.id, head: head)
  }
}
