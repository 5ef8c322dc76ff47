import ArgumentParser
import CommandKit

struct StackCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stack", abstract: "Run applications from Compose files.",
    discussion: example("warren stack deploy", "warren stack deploy -c compose.yaml shop", "warren stack ps shop"),
    subcommands: [
      StackDeployCommand.self, StackList.self, StackInspect.self, StackServices.self, StackPs.self, StackLogs.self,
      StackConfig.self, StackExport.self, StackOutdated.self, StackUpdateCommand.self, StackHistory.self,
      StackRollback.self, StackFollow.self, StackDelete.self,
    ])
}
