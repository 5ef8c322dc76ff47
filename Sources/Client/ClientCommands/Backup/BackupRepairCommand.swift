import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct BackupRepairCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "repair", abstract: "Drop what cannot be read in a destination, and save it again from the live data.",
    discussion: example(
      "warren backup repair nightly --dry-run", "warren backup repair nightly",
      note: "It reads all data and shows what it would drop, before it asks. A snapshot that the live data cannot "
        + "heal is kept and marked as damaged; 'warren backup restore --partial' gets its other files."))

  @Argument(help: "The destination.") var name: String
  @Flag(help: "Only show what it would drop.") var dryRun = false
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let results = try await options.withClient { client in
      if dryRun { return try await repair(isDryRun: true, with: client) }
      if !confirmation.yes, case let changes = try await repair(isDryRun: true, with: client).changes,
        !changes.isEmpty
      {
        changes.forEach(Terminal.safeNote)
        try confirmation.require("Repair \(name)? Nothing that can be read is removed.")
      }
      return try await repair(isDryRun: false, with: client)
    }
    if dryRun, format.isText { return printPlan(results.changes) }
    try results.print("steps", format)
    guard format.isText else { return }
    guard results.damagedCount > 0 else { return Terminal.safeLine("✓ Backup \(name) is whole") }
    Terminal.safeLine(
      "! Backup \(name) takes new backups again; \(counted(results.damagedCount, "snapshot")) could not be healed")
    Terminal.safeLine("  To get the readable files of one: warren backup restore NAME --at TIME --partial")
    Terminal.safeLine("  Each is kept for at least 7 days, and until its data has a newer backup that is whole.")
  }

  private func repair(isDryRun: Bool, with client: WarrenClient) async throws -> BackupResults {
    let request = Warren_V1_RepairBackupsRequest.with {
      $0.destination = name
      $0.dryRun = isDryRun
    }
    return try await client.stream { stub in
      try await stub.repairBackups(request, options: options.streamOptions) { try await BackupResults(following: $0) }
    }
  }

  private func printPlan(_ changes: [String]) {
    for change in changes { Terminal.safeLine(change) }
    Terminal.safeLine(changes.isEmpty ? "✓ No damage was found in \(name)" : "Nothing was changed in the repository")
  }
}
