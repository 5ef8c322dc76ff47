import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumePrune: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "prune", abstract: "Move the anonymous volumes that no service uses to the trash.",
    discussion: example(
      "warren volume prune", "warren volume prune --all --yes",
      note: "Unknown and superseded volumes, paths and the copies of relative paths are never pruned."))

  @Flag(name: .shortAndLong, help: "Named volumes, too.") var all = false
  @Flag(help: "Delete the data at once, not to the trash.") var now = false
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func takes(_ volume: Warren_V1_Volume) -> Bool { volume.isPrunable(includingNamed: all) }

  func run() async throws {
    try await options.withClient { client in
      let unused = try await client.allVolumes(options.callOptions).volumes.filter(takes)
      if !unused.isEmpty {
        try confirmation.require("Delete \(unused.map(\.name).joined(separator: ", ")), with all data?")
      }
      var deleted: [Warren_V1_Volume] = []
      var answers: [Warren_V1_DeleteVolumeResponse] = []
      defer { for (volume, answer) in zip(deleted, answers) { answer.printNotes(about: volume) } }
      for volume in unused {
        do {
          answers.append(try await client.deleteVolume(volume, now: now, options.callOptions))
          deleted.append(volume)
        } catch let error as WarrenError where error.code == .failedPrecondition {
          if error.reason == .restoreIncomplete { throw error }
          Terminal.note("note: \(error.message)")
        }
      }
      if !format.isText {
        return try format.print(deleted, rows: deleted.map(VolumeRow.init))
      }
      Terminal.write(
        deleted.isEmpty ? "No volume was deleted\n" : deleted.map { "✓ Volume deleted: \($0.name)\n" }.joined())
    }
  }
}
