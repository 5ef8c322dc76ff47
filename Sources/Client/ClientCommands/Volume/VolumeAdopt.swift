import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeAdopt: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "adopt", abstract: "Use data that is unknown or was left behind, or choose the node of a path.",
    discussion: example(
      "warren volume adopt 6ssf52wp0k062w7d28db", "warren volume adopt edge-2:/srv/db --service shop_db",
      note: "If a volume of that name exists, its tasks are replaced, and the data that it had stays on its node."))

  @Argument(help: "Id of an unknown volume, name of one that was left behind or waits after a restore, or NODE:/PATH.")
  var id: String
  @Option(help: "Another name than it had.") var name = ""
  @Option(help: "The service, or SERVICE.REPLICA, that gets the path.") var service = ""
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let request = Warren_V1_AdoptVolumeRequest.with {
      $0.id = id
      $0.name = name
      $0.service = service
      $0.requestID = newRequestID()
    }
    let (before, volume) = try await options.withClient { client in
      let before = try await client.allVolumes(options.callOptions).volumes
      let answer = try await client.call { try await $0.adoptVolume(request, options: options.callOptions) }
      return (before, answer.volume)
    }
    let place = volume.nodeID.isEmpty ? "" : " on \(volume.nodeID)"
    try format.print(volume, id: volume.id, text: "✓ Volume adopted\(place): \(volume.name)\n")
    if !service.isEmpty { Terminal.notes(["the service whose full name is \(service) gets it at its next deploy"]) }
    guard let old = before.first(where: { $0.id == volume.id && $0.dataID != volume.dataID }), old.hasData_p else {
      return
    }
    var notes = ["the data that it had stays on node \(old.nodeID); to go back: warren volume adopt \(old.dataID)"]
    if old.nodeID != volume.nodeID, !volume.services.isEmpty {
      notes.append("a user that has other data on node \(old.nodeID) waits until all of it is on one node")
    }
    Terminal.notes(notes)
  }
}
