import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI
import WarrenProto

struct NetworkList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the networks.", discussion: example("warren network list"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  private struct Row: ListDisplayable {
    static let header = ["NAME", "INTERNAL", "SERVICES", "ID", "AGE"]
    static let emptyText = "No networks found"
    let network: Warren_V1_Network

    var identifier: String { network.id }

    var cells: [String] {
      let services =
        network.services.count > 5 ? "\(network.services.count) services" : network.services.joined(separator: ",")
      let age = TimeText.age(of: network.meta.createdAt)
      return [network.name, network.internal ? "yes" : "no", services.orDash, network.id, age]
    }
  }

  func run() async throws {
    try await watching.show(options.settings, kinds: [.network, .service]) { client in
      try await format.render(client.allNetworks(options.callOptions), as: Row.init)
    }
  }
}
