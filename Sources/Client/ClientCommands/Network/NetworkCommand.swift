import ArgumentParser
import CommandKit

struct NetworkCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "network", abstract: "Decide which services can reach each other, and see how nodes are connected.",
    discussion: example(
      "warren network create backend --internal", "warren service create db --image postgres --network backend",
      "warren network peers"),
    subcommands: [NetworkCreate.self, NetworkList.self, NetworkInspect.self, NetworkDelete.self, NetworkPeers.self])
}
