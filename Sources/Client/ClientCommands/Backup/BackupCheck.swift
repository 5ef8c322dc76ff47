import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct BackupCheck: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check", abstract: "Check that the repositories are intact and have the last good backups.",
    discussion: example(
      "warren backup check", "warren backup check nightly --read-data",
      note: "Warren also checks by itself. See --verify-every of 'warren backup update'."))

  @Argument(help: "The destination (default: all).") var name: String?
  @Flag(help: "Also download and verify all data.") var readData = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_CheckBackupsRequest.with {
      $0.destination = name ?? ""
      $0.readData = readData
    }
    let results = try await options.withClient { client in
      try await client.stream { stub in
        try await stub.checkBackups(request, options: options.streamOptions) { try await BackupResults(following: $0) }
      }
    }
    try results.print("checks", format)
  }
}
