import ArgumentParser
import CommandKit

struct AlertCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "alert", abstract: "Send what 'warren status' shows to ntfy, Slack, Discord or a webhook.",
    discussion: example(
      "warren alert add phone https://ntfy.example.com/warren --format ntfy", "warren alert test phone"),
    subcommands: [AlertAdd.self, AlertList.self, AlertTest.self, AlertSilenceCommand.self, AlertDelete.self])
}
