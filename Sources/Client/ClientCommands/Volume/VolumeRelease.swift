import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeRelease: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "release", abstract: "Give up a volume's data, so that its tasks start on any node with an empty one.",
    discussion: example(
      "warren volume release pgdata",
      note: "For a node that is lost. The data stays on its disk, and is listed as unknown if the node returns. "
        + "Of a path only the record is forgotten, never the files."))

  @Argument(help: "Name or id.", completion: .volumeNames) var name: String
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    try await options.withClient { client in
      let volume = try await client.volume(name, options.callOptions)
      if volume.hasShared, volume.hold != .lost, !volume.nodeID.isEmpty,
        (try? await client.node(volume.nodeID, options.callOptions))?.state != .ready
      {
        try confirmation.require(
          "Start the writers of \(volume.name) on another node? "
            + "Unless node \(volume.nodeID) is off, its own still write."
        )
      } else if !volume.path.isEmpty, volume.hold == .lost {
        try confirmation.require("Stop waiting for the data of \(volume.path), and use whatever that path holds?")
      } else if !volume.path.isEmpty {
        try confirmation.require(
          "Forget that \(volume.path) is on node \(volume.nodeID), and start its tasks on any node? The files stay.")
      } else if !volume.nodeID.isEmpty {
        try confirmation.require(
          "Give up the data of \(volume.name) on node \(volume.nodeID), and start its tasks with an empty volume?")
      }
      let request = Warren_V1_ReleaseVolumeRequest.with {
        $0.id = volume.id
        $0.requestID = newRequestID()
      }
      let answer = try await client.call { try await $0.releaseVolume(request, options: options.callOptions) }
      let findings = try [Finding](wire: answer.findings)
      findings.printAboutData()
      let isKept = volume.path.isEmpty || volume.hold == .lost
      var text = isKept ? "✓ Volume released: \(volume.name)\n" : volume.forgottenText
      if let move = findings.first(where: { $0.kind == .moved }) {
        text = "✓ \(TextTable.singleLine(move.text.capitalizedFirst))\n"
      }
      try format.print(answer.volume, id: volume.id, text: text)
    }
  }
}
