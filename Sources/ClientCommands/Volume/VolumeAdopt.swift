import ArgumentParser
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeAdopt: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "adopt", abstract: "Make an unknown volume's data that of the volume with its name.",
    discussion: example(
      "warren volume adopt 6ssf52wp0k062w7d28db",
      note: "If that volume exists, its tasks are replaced, and the data that it had is listed as unknown."))

  @Argument(help: "Id of an unknown volume.") var id: String
  @Option(help: "Another name than it had.") var name = ""
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_AdoptVolumeRequest.with { ($0.id, $0.name, $0.requestID) = (id, name, RequestRecord.ID.random().rawValue) }
    let volume = try await options.withClient { client in
      try await client.call(needing: .volumes) { try await $0.adoptVolume(request, options: options.callOptions) }.volume
    }
    try format.print(volume, id: volume.id, text: "✓ Volume adopted on \(volume.nodeID): \(volume.name)\n")
  }
}
