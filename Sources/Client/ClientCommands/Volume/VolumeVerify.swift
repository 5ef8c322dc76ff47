import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import WarrenAPI
import WarrenProto

struct VolumeVerify: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify", abstract: "Compare a volume's standby with its data, and repair it.",
    discussion: example(
      "warren volume verify pgdata",
      note: "Both nodes read all files from their disks, while the services run. If files differ, it names them, "
        + "copies them again and exits with 1. Warren also does this by itself once a week."))

  @Argument(help: "Name or id, or a relative path.", completion: .volumeNames) var name: String
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let last = try await options.withClient { client in
      try await client.stream { stub in
        try await stub.verifyVolume(.with { $0.id = name }, options: options.streamOptions) { response in
          try await response.messages.first { $0.hasVerification }
        }
      }
    }
    guard let last else { throw WarrenError(.unavailable, "the comparison of \(name) was cut off; try again") }
    let result = ReplicaVerification(wire: last.verification)
    let volumes = last.volumes.joined(separator: ", ")
    let equal = "✓ The standby on \(last.standbyNodeID) equals the data: \(volumes)\n"
    let lines = result.differences.map { "differed: \(TextTable.singleLine($0))\n" }.joined()
    try format.print(last, id: name, text: result.differenceCount == 0 ? equal : lines)
    guard result.differenceCount > 0 else { return }
    throw WarrenError(
      .dataLoss,
      "the standby of \(volumes) on node \(last.standbyNodeID) differed in \(result.differenceCount) of its files, "
        + "and now has what the services read; check the disks of both nodes, then run this again; "
        + "if the volume's own disk has changed a file, its earlier version is in 'warren volume list --deleted'")
  }
}
