import ArgumentParser
import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct BackupRepairCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "repair", abstract: "Drop what is damaged in a destination, and save it again from the live data.",
    discussion: example(
      "warren backup repair nightly",
      note: "It reads all data twice. Snapshots with damaged data that the live data no longer has are removed, "
        + "and listed."))

  @Argument(help: "The destination.") var name: String
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_RepairBackupsRequest.with { $0.destination = name }
    let results = try await options.withClient { client in
      try await client.require(.verification, options.callOptions)
      try confirmation.require("Repair \(name), and remove the snapshots that cannot be healed?")
      return try await client.stream { stub in
        try await stub.repairBackups(request, options: options.streamOptions) { try await BackupResults(following: $0) }
      }
    }
    try results.print("steps", format)
    let lost = counted(results.lostCount, "snapshot")
    if format.isText { Terminal.safeLine("✓ Backup \(name) is whole; \(lost) lost") }
  }
}
