import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct BackupRunCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Back up now, and wait for the result.",
    discussion: example(
      "warren backup run", "warren backup run pgdata", "warren backup run --stack shop",
      note: "A volume is backed up with the others that its services write to, and without the cluster's state."))

  @OptionGroup var selection: BackupSelectionOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let results = try await options.withClient { client in
      try await client.stream { stub in
        try await stub.runBackup(selection.request, options: options.streamOptions) {
          try await BackupResults(following: $0)
        }
      }
    }
    try results.print("backups", format)
  }
}
