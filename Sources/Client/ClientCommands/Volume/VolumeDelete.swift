import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeDelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "delete", abstract: "Move volumes that no service uses to the trash.",
    discussion: example(
      "warren volume delete pgdata", "warren volume delete pgdata --now",
      note: "'warren volume undelete' brings one back for 7 days. Of a path only the record is deleted, never the "
        + "files. What a volume with options mounts is not deleted."),
    aliases: ["rm"])

  @Argument(help: "Names or ids.", completion: .volumeNames) var names: [String]
  @Flag(help: "Also when its node cannot be reached. Its data then stays on that disk.") var force = false
  @Flag(help: "Delete the data at once, not to the trash. Also takes what is in the trash.") var now = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      // Fail before anything is deleted: look up all names first, then start with the volumes that are in use.
      var volumes: [Warren_V1_Volume] = []
      for name in names { volumes.append(try await find(name, client)) }
      for volume in volumes.sorted(by: { $0.services.count > $1.services.count }) {
        let answer = try await client.deleteVolume(volume, force: force, now: now, options.callOptions)
        let text = volume.path.isEmpty ? "✓ Volume deleted: \(volume.name)\n" : volume.forgottenText
        try format.print(volume, id: volume.id, text: text)
        answer.printNotes(about: volume)
      }
    }
  }

  private func find(_ name: String, _ client: WarrenClient) async throws -> Warren_V1_Volume {
    do { return try await client.volume(name, options.callOptions) } catch let error as WarrenError
      where error.code == .notFound
    {
      let trash = (try? await client.deletedVolumes(options.callOptions).volumes) ?? []
      let found = trash.filter {
        [$0.id, $0.dataID + VolumeCopy.idSuffix].contains(name) || $0.name.lowercased() == name.lowercased()
      }
      guard let volume = found.first else { throw error }
      guard now else {
        throw WarrenError(.notFound, "volume \(name) is in the trash already; to free its space, add --now")
      }
      guard found.count == 1 else {
        throw WarrenError(
          .invalidArgument,
          "the trash has \(found.count) volumes named \(name); nothing was deleted; "
            + "name them by id: \(found.map(\.id).joined(separator: " "))")
      }
      return volume
    }
  }
}

extension Warren_V1_Volume {
  /// The message to print when Warren stops tracking a host path. The path's files are not deleted.
  var forgottenText: String {
    SafeText.lines("✓ Path forgotten: \(name)\n  Its files stay in \(path) on node \(nodeID)\n")
  }
}
