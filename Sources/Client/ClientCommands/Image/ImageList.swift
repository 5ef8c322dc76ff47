import ArgumentParser
import ClientKit
import CommandKit
import WarrenAPI

struct ImageList: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "list", abstract: "List the images on a node.",
    discussion: example("warren image list", "warren image list --node edge-3 -q"),
    aliases: ["ls"])

  @OptionGroup var place: ImageNodeOption
  @OptionGroup var options: GlobalOptions
  @OptionGroup var format: OutputOptions
  @OptionGroup var watching: WatchOptions

  func run() async throws {
    try await options.withClient { client in
      try await watching.poll {
        try await format.render(client.images(on: place.node ?? "", options.callOptions), as: ImageRow.init)
      }
    }
  }
}
