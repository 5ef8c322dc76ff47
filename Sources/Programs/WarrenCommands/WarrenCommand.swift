import ArgumentParser
import ClientCommands
import CommandKit
import NodeCommands
import ProgramSupport

/// The root of the command tree.
struct WarrenCommand: AsyncParsableCommand {
  static let version = "warren \(WarrenVersion.current)"

  static var configuration: CommandConfiguration {
    guard let noun = ParseScope.arguments?.first,
      let named = whole.subcommands.first(where: { $0._commandName == noun })
    else { return whole }
    // Two settings make ArgumentParser faster. With `helpNames: .short`, it does not derive --help-hidden by
    // reflection. With `_superCommandName` set, it skips two extra passes over the arguments that look for a request
    // for a completion script.
    return CommandConfiguration(
      commandName: whole.commandName, _superCommandName: "", version: version, subcommands: [named], helpNames: .short)
  }

  private static let whole = CommandConfiguration(
    commandName: "warren",
    abstract: "Runs Compose files on one machine or a cluster.",
    discussion: example("warren cluster init --detach", "warren compose up -d", "warren compose ps"),
    version: version,
    groupedSubcommands: [
      CommandGroup(name: "Application", subcommands: ClientCommandSet.applications),
      CommandGroup(name: "HTTPS and network", subcommands: ClientCommandSet.publishing),
      CommandGroup(name: "Data", subcommands: ClientCommandSet.data),
      CommandGroup(name: "Monitoring", subcommands: ClientCommandSet.monitoring),
      CommandGroup(name: "Cluster", subcommands: [ClusterCommand.self, ClientCommandSet.node]),
      CommandGroup(name: "Team", subcommands: ClientCommandSet.access),
      CommandGroup(
        name: "Local machine",
        subcommands: NodeCommandSet.topLevel + [NodeCommandSet.doctor, ClientCommandSet.version]),
    ])
}
