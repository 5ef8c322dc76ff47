import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct NetworkDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete networks that no service is in.",
    discussion: example("warren network delete backend"),
    aliases: ["rm"])

  @Argument(help: "Names or ids.", completion: .networkNames) var names: [String]
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      // Fail before anything is deleted: look up all names first, then start with the networks that are in use.
      var networks: [Warren_V1_Network] = []
      for name in names { networks.append(try await client.network(name, options.callOptions)) }
      for network in networks.sorted(by: { $0.services.count > $1.services.count }) {
        let answer = try await client.deleteNetwork(network, options.callOptions)
        try format.print(answer, id: answer.id, text: "✓ Network deleted: \(network.name)\n")
      }
    }
  }
}
