import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct DockerLoad: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "load", abstract: "Load images from an archive onto this machine's node.",
    discussion: example("warren docker load -i web.tar", "warren docker load <web.tar.gz"))

  @Option(name: .shortAndLong, help: ArgumentHelp("The archive (default: standard input).", valueName: "file"))
  var input = "-"
  // Accepted for compatibility, and ignored: this command prints no progress.
  @Flag(name: .shortAndLong, help: .hidden) var quiet = false

  func run() async throws {
    if input == "-", Terminal.Stream.input.isTerminal {
      throw WarrenError(.invalidArgument, "standard input is a terminal; name the archive with --input")
    }
    let archive = try ArchiveFile(input)
    let options = ClientSettings()
    try await options.withClient { client in
      let node = try await client.clusterNodes(options.callOptions).imageNode()
      for image in try await client.loadImages(archive, on: node.id.rawValue, options.streamOptions) {
        Terminal.safeLine("Loaded image: \(image.shortName)")
      }
    }
  }
}
