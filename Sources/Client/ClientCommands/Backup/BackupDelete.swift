import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct BackupDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Stop backing up to a destination. Its snapshots stay in the repository.",
    discussion: example("warren backup delete nightly"), aliases: ["rm"])

  @Argument(help: "The destination.") var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_DeleteBackupDestinationRequest.with {
      $0.name = name
      $0.requestID = newRequestID()
    }
    let before = try await options.withClient { try await $0.backups(options.callOptions) }
    let answer = try await options.call { try await $0.deleteBackupDestination(request, options: $1) }
    let text = "✓ Backup destination deleted: \(name)\n  Its snapshots stay; add the repository again to use them.\n"
    try format.print(answer, id: name, text: text)
    if before.contains(where: { $0.destination.name == name && $0.check.hasDamage }) {
      Terminal.warn("its repository is damaged; if you add it again, run 'warren backup repair' before you rely on it")
    }
  }
}
