import ArgumentParser
import ClusterModel
import CommandKit
import Manifests
import WarrenAPI
import WarrenProto

struct VolumeExport: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "export", abstract: "Write a volume's data to a tar archive on this machine.",
    discussion: example(
      "warren volume export pgdata pgdata.tar --stop", "warren volume export uploads - | zstd >uploads.tar.zst",
      note: "With --stop the users start again when it ends, also if it is cut off or not read for a minute."))

  @Argument(help: "Name or id.", completion: .volumeNames) var name: String
  @Argument(help: "The file, which must not be there yet, or - for standard output.", completion: .file()) var file: String
  @Flag(help: "Stop its users meanwhile, so that the archive is of one moment.") var stop = false
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    if file == "-", Terminal.Stream.output.isTerminal {
      throw WarrenError(.invalidArgument, "an archive is not for a terminal; name a file, or pipe it into a program")
    }
    let target = file == "-" ? nil : try NewFile(PathText.parse(file))
    defer { target?.discard() }
    let volume = try await options.withClient { client in
      let volume = try await client.volume(name, options.callOptions)
      if !stop, !volume.services.isEmpty {
        Terminal.note("warning: \(volume.services.joined(separator: ", ")) may write to it meanwhile; for a database, use --stop")
      }
      try await receive(volume, client) { chunk in
        if let target { try target.write(chunk) } else { try Terminal.show(bytes: chunk) }
      }
      return volume
    }
    guard let target else { return }
    try target.finish()
    try format.print(volume, id: file, text: "✓ Volume exported: \(volume.name)\n  File: \(file)\n  Size: \(ByteCount.text(Int64(target.size)))\n")
  }

  private func receive(_ volume: Warren_V1_Volume, _ client: WarrenClient, _ take: @escaping @Sendable ([UInt8]) throws -> Void) async throws {
    let bar = TransferBar(volume.name)
    defer { bar.finish() }
    try await client.stream { stub in
      try await stub.exportVolume(.with { ($0.id, $0.stop) = (volume.id, stop) }, options: options.streamOptions) { response in
        var (done, total): (Int64, Int64) = (0, 0)
        for try await message in response.messages {
          (done, total) = (done + Int64(message.chunk.count), max(total, message.totalBytes))
          try take(Array(message.chunk))
          bar.show("exporting", done, of: total)
        }
      }
    }
  }
}
