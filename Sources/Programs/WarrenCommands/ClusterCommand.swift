import ArgumentParser
import ClientCommands
import CommandKit
import NodeCommands

struct ClusterCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cluster", abstract: "Create, inspect and repair a cluster.",
    discussion: example("warren cluster init", "warren cluster info"),
    subcommands: [NodeCommandSet.clusterInit] + ClientCommandSet.cluster + NodeCommandSet.clusterRepair)
}
