import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct VolumeImport: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Fill a volume from a tar archive on this machine: plain, gzip or zstd.",
    discussion: example(
      "warren volume import pgdata pgdata.tar --node edge-2", "tar -C ./uploads -c . | warren volume import uploads -",
      note:
        "The volume is created if it does not exist. Its users are stopped meanwhile. If the import fails, it is as it was."
    ))

  @Argument(help: "Name of the volume.", completion: .volumeNames) var name: String
  @Argument(help: "The archive, or - for standard input.", completion: .file()) var file: String
  @Option(
    help: ArgumentHelp("For a volume that has no node yet (default: the one with the fewest tasks).", valueName: "id"),
    completion: .nodeNames)
  var node = ""
  @Flag(help: "Move the data that it has to the trash, once the import has succeeded.") var replace = false
  @Flag(help: "With --replace: delete the old data at once, not to the trash.") var now = false
  @Option(help: ArgumentHelp("Drop this many leading directories from the archive's names.", valueName: "n"))
  var stripComponents: UInt32 = 0
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func validate() throws {
    if now, !replace { throw ValidationError("--now needs --replace") }
  }

  func run() async throws {
    let archive = try ArchiveFile(file)
    let request = Warren_V1_ImportVolumeRequest.with {
      $0.name = name
      $0.nodeID = node
      $0.replace = replace
      $0.now = now
      $0.stripComponents = stripComponents
    }
    let answer = try await options.withClient { client in
      try await client.importVolume(request, from: archive, options.streamOptions)
    }
    let volume = answer.volume
    try format.print(volume, id: volume.id, text: "✓ Volume imported on \(volume.nodeID): \(volume.name)\n")
    Terminal.notes(answer.notes)
  }
}
