import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct BackupSnapshots: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "snapshots", abstract: "List the snapshots in the repositories, oldest first.",
    discussion: example("warren backup snapshots pgdata", "warren backup snapshots --stack shop"))

  @OptionGroup var selection: BackupSelectionOptions
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let all: [Warren_V1_BackupSnapshot] = try await options.call { stub, _ in
      try await stub.listBackupSnapshots(selection.request, options: options.streamOptions) { response in
        try await response.messages.reduce(into: []) { $0.append($1) }
      }
    }
    Terminal.write(try format.render(all, as: SnapshotRow.init))
  }
}
