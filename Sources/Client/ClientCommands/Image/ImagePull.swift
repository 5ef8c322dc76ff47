import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct ImagePull: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pull", abstract: "Pull an image from its registry to a node.",
    discussion: example("warren image pull nginx:1.27", "warren image pull nginx:1.27 --node edge-3"))

  @Argument(help: "The image, for example nginx or registry.local:5000/team/app:1.2.") var image: String
  @OptionGroup var place: ImageNodeOption
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions

  func run() async throws {
    var request = Warren_V1_PullImageRequest()
    (request.reference, request.nodeID) = (image, place.node ?? "")
    let call = options.streamOptions
    let pulled = try await options.withClient { client in
      try await client.stream { [request] stub in
        try await stub.pullImage(request, options: call) {
          try await WarrenClient.followPull($0, name: request.reference)
        }
      }
    }
    guard let pulled else {
      throw WarrenError(.internalError, "the pull of \(image) ended without a result; see the daemon's log")
    }
    let text = "✓ Image pulled: \(pulled.reference)\n  Digest: \(pulled.digest)\n"
    try format.print(pulled, id: pulled.reference, text: text)
  }
}
