import ArgumentParser
import CommandKit

struct AccessCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "access", abstract: "List and revoke the contexts that the cluster has issued.",
    discussion: example("warren access list", "warren access revoke alice"),
    subcommands: [AccessList.self, AccessRevoke.self])
}
