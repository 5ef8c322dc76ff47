import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeUndelete: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "undelete", abstract: "Bring volumes back from the trash.",
    discussion: example(
      "warren volume undelete pgdata", "warren volume undelete 6ssf52wp0k062w7d28db --name pgdata-old",
      note: "The trash keeps data for 7 days. 'warren volume list --deleted' lists it."))

  @Argument(help: "Ids, or names: the volume that was deleted last under each.") var names: [String]
  @Option(help: "Another name than it had.") var name = ""
  @Flag(help: "If a volume has that name, move its data to the trash and replace its tasks.") var replace = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if !name.isEmpty, names.count > 1 { throw ValidationError("--name takes one volume; undelete them one by one") }
  }

  func run() async throws {
    try await options.withClient { client in
      for id in names {
        let request = Warren_V1_UndeleteVolumeRequest.with {
          $0.id = id
          $0.name = name
          $0.replace = replace
          $0.requestID = newRequestID()
        }
        let answer = try await client.call { try await $0.undeleteVolume(request, options: options.callOptions) }
        let volume = answer.volume
        try format.print(volume, id: volume.id, text: "✓ Volume undeleted on \(volume.nodeID): \(volume.name)\n")
        Terminal.notes(answer.notes)
      }
    }
  }
}
