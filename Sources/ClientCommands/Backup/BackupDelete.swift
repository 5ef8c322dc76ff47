import ArgumentParser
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
    let answer = try await options.call(needing: .safeguards) {
      try await $0.deleteBackupDestination(request, options: $1)
    }
    let text = "✓ Backup destination deleted: \(name)\n  Its snapshots stay; add the repository again to use them.\n"
    try format.print(answer, id: name, text: text)
  }
}
