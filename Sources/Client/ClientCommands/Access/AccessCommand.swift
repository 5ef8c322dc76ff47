import ArgumentParser
import CommandKit

struct AccessCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "access", abstract: "Invite people to the dashboard, and list and revoke contexts.",
    discussion: example("warren access invite alice --role viewer", "warren access list", "warren access revoke alice"),
    subcommands: [AccessInvite.self, AccessList.self, AccessRevoke.self])
}
