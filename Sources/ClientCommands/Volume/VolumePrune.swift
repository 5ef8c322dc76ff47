import ArgumentParser
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumePrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Delete the anonymous volumes that no service uses.",
    discussion: example("warren volume prune", "warren volume prune --all --yes", note: "Unknown volumes are never pruned."))

  @Flag(name: .shortAndLong, help: "Named volumes, too.") var all = false
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let unused = try await client.allVolumes(options.callOptions).volumes.filter { $0.services.isEmpty && (all || $0.hasOwner) }
      if !unused.isEmpty { try confirmation.require("Delete \(unused.map(\.name).joined(separator: ", ")), with all data?") }
      var deleted: [Warren_V1_Volume] = []
      for volume in unused {
        do {
          try await client.deleteVolume(volume, options.callOptions)
          deleted.append(volume)
        } catch let error as WarrenError where error.code == .failedPrecondition {
          Terminal.note("note: \(error.message)")
        }
      }
      if format.output != .table || format.quiet {
        return Terminal.write(try Output.render(deleted, rows: deleted.map(VolumeRow.init), format: format.output, quiet: format.quiet))
      }
      Terminal.write(deleted.isEmpty ? "No volume was deleted\n" : deleted.map { "✓ Volume deleted: \($0.name)\n" }.joined())
    }
  }
}
