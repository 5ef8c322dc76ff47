import ArgumentParser
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Delete volumes that no service uses, with their data.",
    discussion: example("warren volume delete pgdata", note: "What a volume with options mounts is not deleted."), aliases: ["rm"])

  @Argument(help: "Names or ids.", completion: .volumeNames) var names: [String]
  @Flag(help: "Also when its node cannot be reached. Its data then stays on that disk.") var force = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      // A wrong name is reported before anything is deleted, and so is a volume in use, which is tried first.
      var volumes: [Warren_V1_Volume] = []
      for name in names { volumes.append(try await client.volume(name, options.callOptions)) }
      for volume in volumes.sorted(by: { $0.services.count > $1.services.count }) {
        try await client.deleteVolume(volume, force: force, options.callOptions)
        try format.print(volume, id: volume.id, text: "✓ Volume deleted: \(volume.name)\n")
      }
    }
  }
}
