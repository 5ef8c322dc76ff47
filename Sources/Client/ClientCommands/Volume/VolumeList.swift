import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the volumes and paths with their nodes, users and sizes.",
    discussion: example("warren volume list", "warren volume list --deleted"), aliases: ["ls"])

  @Flag(help: "List the volumes in the trash instead.") var deleted = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await options.withClient { client in
      func render() async throws -> String {
        if deleted { return try await trash(client) }
        let list = try await client.allVolumes(askNodes: true, sizes: !format.quiet, paths: true, options.callOptions)
        for note in list.notes { Terminal.note("note: \(note)") }
        return try format.render(list.volumes, as: VolumeRow.init)
      }
      // If any volume has a standby copy, poll: the copy's age keeps changing, and no event reports that.
      let watched = watching.watch ? try await client.allVolumes(paths: true, options.callOptions).volumes : []
      if watched.contains(where: \.hasStandbyStatus) { return try await watching.poll(every: .seconds(5), render) }
      try await watching.show(client, kinds: [.volume, .service], render: render)
    }
  }

  private func trash(_ client: WarrenClient) async throws -> String {
    let list = try await client.deletedVolumes(sizes: !format.quiet, options.callOptions)
    Terminal.notes(list.notes)
    return try format.render(list.volumes, rows: list.volumes.map { DeletedVolumeRow(volume: $0) })
  }
}
