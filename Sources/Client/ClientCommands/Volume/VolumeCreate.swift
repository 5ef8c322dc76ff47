import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a volume ahead of its first use, on a certain node or with options.",
    discussion: example(
      "warren volume create pgdata --node edge-1",
      "warren volume create media --opt type=nfs --opt o=addr=10.0.0.5,rw --opt device=:/media"))

  @Argument(help: "Name: letters, digits, dots, hyphens and underscores.") var name: String
  @Option(
    help: ArgumentHelp("The node for its data (default: where its first task is placed).", valueName: "id"),
    completion: .nodeNames)
  var node = ""
  @Option(
    help: ArgumentHelp("What to mount, as with Docker's local driver: type, device or o.", valueName: "key=value"))
  var opt: [String] = []
  @Option(name: .shortAndLong, help: "Only local is supported.") var driver = "local"
  @Option(
    name: .shortAndLong, help: ArgumentHelp("Label it.", valueName: "key=value"), transform: ServiceLabel.init(parsing:)
  )
  var label: [ServiceLabel] = []
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    var request = Warren_V1_CreateVolumeRequest.with {
      $0.name = name
      $0.nodeID = node
      $0.driver = driver
      $0.requestID = newRequestID()
      $0.labels = label.byKey
    }
    for option in opt {
      // The error does not quote the option, which may hold a password.
      guard option.contains("=") else {
        throw WarrenError(.invalidArgument, "an --opt has no =; write it as KEY=VALUE")
      }
      request.options[option.keyAndValue.key] = option.keyAndValue.value
    }
    let volume = try await options.call { try await $0.createVolume(request, options: $1) }.volume
    try format.print(volume, id: volume.id, text: "✓ Volume created: \(volume.name)\n  ID: \(volume.id)\n")
  }
}
