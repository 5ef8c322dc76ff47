import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct BackupPrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Remove the snapshots that --keep does not keep, and list them.",
    discussion: example(
      "warren backup prune vault --dry-run", "warren backup prune vault",
      note: "Warren does this by itself, except on a REST server. Turn that server's --append-only off meanwhile."))

  @Argument(help: "The destination (default: all).") var name: String?
  @Flag(help: "Only list them.") var dryRun = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if name?.isEmpty == true { throw ValidationError("the destination has no name; leave it out for all") }
  }

  func run() async throws {
    let request = Warren_V1_PruneBackupsRequest.with {
      $0.destination = name ?? ""
      $0.dryRun = dryRun
    }
    let removed: [Warren_V1_BackupSnapshot] = try await options.call { stub, _ in
      try await stub.pruneBackups(request, options: options.streamOptions) { response in
        try await response.messages.reduce(into: []) { $0.append($1) }
      }
    }
    if !removed.isEmpty || !format.isText { Terminal.write(try format.render(removed, as: SnapshotRow.init)) }
    let count = counted(removed.count, "snapshot")
    if format.isText { Terminal.safeLine(dryRun ? "\(count) would be removed" : "✓ \(count) removed") }
  }
}
