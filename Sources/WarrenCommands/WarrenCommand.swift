import ArgumentParser
import ClientCommands
import CommandKit
import NodeCommands
import ProgramSupport

/// The root of the command tree.
struct WarrenCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "warren",
    abstract: "Runs containers on a cluster of machines at the edge.",
    discussion: example("warren cluster init --detach", "warren compose up -d", "warren compose ps"),
    version: "warren \(WarrenVersion.current)",
    groupedSubcommands: [
      CommandGroup(name: "Running Warren", subcommands: [ClusterCommand.self] + NodeCommandSet.topLevel),
      CommandGroup(name: "Using a cluster", subcommands: ClientCommandSet.topLevel),
      CommandGroup(name: "About", subcommands: [NodeCommandSet.doctor, ClientCommandSet.version]),
    ])
}
