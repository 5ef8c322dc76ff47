import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show everything about a volume or a path.",
    discussion: example("warren volume inspect pgdata"))

  @Argument(help: "Name or id.", completion: .volumeNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let volume = try await options.withClient { try await $0.volume(name, options.callOptions) }
    let row = VolumeRow(volume: volume)
    let head = [
      ("Name", volume.name), ("ID", volume.id), ("Node", volume.nodeID),
      ("Services", volume.services.joined(separator: ", ")),
      ("Last users", row.lastUsers), ("Path", volume.path), ("Origin", row.origin), ("Size", row.size),
      ("Note", row.note),
    ]
    let standby = volume.hasShared ? volume.standbyStatus.detailsWithoutCopy : volume.standbyStatus.details
    try format.print(volume, id: volume.id, head: head + standby)
  }
}
