import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import GRPCCore
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct ImageLoad: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "load", abstract: "Load images from an archive: an OCI layout or docker save, plain, gzip or zstd.",
    discussion: example(
      "warren image load web.tar", "warren image load web.tar --node edge-1 --node edge-2",
      "docker save web | warren image load - --node edge-1"))

  @Argument(help: "The archive, or - for standard input.", completion: .file()) var file: String
  @Option(
    help: ArgumentHelp("A node to load it on (repeatable; default: the manager that is asked).", valueName: "id"),
    completion: .nodeNames)
  var node: [String] = []
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    let archive = try ArchiveFile(file)
    if file == "-", node.count > 1 {
      throw WarrenError(
        .invalidArgument, "standard input can be read once only; name an archive to load it on several nodes")
    }
    var images: [Warren_V1_Image] = []
    for (number, node) in (node.isEmpty ? [""] : node).enumerated() {
      if number > 0, !archive.rewind() {
        throw WarrenError(
          .invalidArgument, "\(file) can be read once only; name an archive to load it on several nodes")
      }
      let loaded = try await options.withClient { try await $0.loadImages(archive, on: node, options.streamOptions) }
      images += loaded
      for image in loaded where format.isText {
        Terminal.line("✓ Image loaded\(node.isEmpty ? "" : " on \(node)"): \(image.reference)")
      }
    }
    if format.isText { return }
    try format.print(images, rows: images.map(ImageRow.init))
  }
}
