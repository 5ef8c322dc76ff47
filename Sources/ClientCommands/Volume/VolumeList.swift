import ArgumentParser
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the volumes with their nodes, users and sizes.", discussion: example("warren volume list"), aliases: ["ls"])

  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await options.withClient { client in
      try await watching.show(client, kinds: [.volume, .service]) {
        let list = try await client.allVolumes(askNodes: true, sizes: !format.quiet, options.callOptions)
        for note in list.notes { Terminal.note("note: \(note)") }
        return try Output.render(
          list.volumes, rows: list.volumes.map(VolumeRow.init), format: format.output, quiet: format.quiet, bold: Terminal.Stream.output.takesStyles)
      }
    }
  }
}
