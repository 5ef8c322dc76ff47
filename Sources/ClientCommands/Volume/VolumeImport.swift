import ArgumentParser
import ClusterModel
import CommandKit
import GRPCCore
import Manifests
import WarrenAPI
import WarrenProto

struct VolumeImport: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "import", abstract: "Fill a volume from a tar archive on this machine: plain, gzip or zstd.",
    discussion: example(
      "warren volume import pgdata pgdata.tar --node edge-2", "tar -C ./uploads -c . | warren volume import uploads -",
      note: "The volume is created if it does not exist. Its users are stopped meanwhile. If the import fails, it is as it was."))

  @Argument(help: "Name of the volume.", completion: .volumeNames) var name: String
  @Argument(help: "The archive, or - for standard input.", completion: .file()) var file: String
  @Option(help: ArgumentHelp("For a volume that has no node yet (default: the one with the fewest tasks).", valueName: "id"), completion: .nodeNames)
  var node = ""
  @Flag(help: "Delete the data that it has, once the import has succeeded.") var replace = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let archive = try ArchiveFile(file)
    let volume = try await options.withClient { try await $0.importVolume(name, from: archive, on: node, replace: replace, options.streamOptions) }
    try format.print(volume, id: volume.id, text: "✓ Volume imported on \(volume.nodeID): \(volume.name)\n")
  }
}

extension WarrenClient {
  func importVolume(
    _ name: String, from archive: ArchiveFile, on node: String, replace: Bool = false, _ options: CallOptions
  ) async throws -> Warren_V1_Volume {
    let bar = TransferBar(name)
    defer { bar.finish() }
    return try await archive.reportingReadErrors {
      try await stream { stub in
        try await stub.importVolume(options: options) { writer in
          try await writer.write(.with { ($0.name, $0.nodeID, $0.replace) = (name, node, replace) })
          var done: Int64 = 0
          while let chunk = try archive.read() {
            try await writer.write(.with { $0.chunk = .init(chunk) })
            done += Int64(chunk.count)
            bar.show("importing", done, of: archive.size)
          }
          try await writer.write(.with { $0.end = true })
        }.volume
      }
    }
  }

  /// Creates a volume with a copy of a path on this machine, before its first task can find it empty.
  /// - Parameter planned: the volumes as a dry run has placed them.
  func fill(_ seed: LocalPaths.Seed, among planned: [Warren_V1_Volume], _ options: GlobalOptions) async throws {
    let volume = planned.first { $0.name == seed.volume }
    try await LocalProgram.withTemporaryDirectory { directory in
      let archive = "\(directory)/seed.tar"
      let follow = seed.member == "." ? [] : ["--dereference"]
      try await LocalProgram.run("tar", ["-C", seed.directory, "-cf", archive] + follow + ["--", seed.member], to: "copy \(seed.directory)")
      let request = Warren_V1_CreateVolumeRequest.with {
        ($0.name, $0.labels, $0.driver, $0.requestID) = (seed.volume, volume?.labels ?? [:], "local", RequestRecord.ID.random().rawValue)
      }
      do { _ = try await call { try await $0.createVolume(request, options: options.callOptions) } } catch let error as WarrenError
        where error.code == .alreadyExists
      {}
      _ = try await importVolume(seed.volume, from: try ArchiveFile(archive), on: volume?.nodeID ?? "", options.streamOptions)
    }
  }
}
