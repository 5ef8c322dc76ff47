import ArgumentParser
import CommandKit
import DockerCommands

struct RegistryCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "registry", abstract: "Keep logins for private registries; one login serves every node.",
    discussion: example("warren registry login registry.local:5000 --username deploy", "warren registry list"),
    subcommands: [RegistryLoginCommand.self, RegistryLogout.self, RegistryList.self])
}
