import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct ImageFollow: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "follow", abstract: "Let updates replace loaded images with what their registries have.",
    discussion: example(
      "warren image follow postgres:16 nginx",
      note: "It changes no container. Do not name an image that you built: a stranger may own that name."))

  @Argument(help: "The images, as 'warren stack outdated' names them.") var images: [String]
  @OptionGroup var options: GlobalOptions

  func run() async throws {
    let request = Warren_V1_FollowImagesRequest.with { $0.references = images }
    try await options.withClient { client in
      _ = try await client.call { try await $0.followImages(request, options: options.callOptions) }
    }
    for image in images { Terminal.line("✓ Image follows its registry: \(image)") }
  }
}
