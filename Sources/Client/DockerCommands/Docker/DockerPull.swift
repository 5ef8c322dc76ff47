import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import OCI
import Takeover
import WarrenAPI
import WarrenProto

struct DockerPull: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pull", abstract: "Pull an image to this machine's node, and to the nodes that have it.",
    discussion: example("warren docker pull nginx:1.27"))

  @Argument(help: "The image.") var image: String
  @Flag(name: .shortAndLong, help: "Print no progress.") var quiet = false

  func run() async throws {
    try await ContainerIndex.connected { index in
      let inventory = await ImageInventory(of: index.nodes, index.client)
      let nodes = Set(inventory.copies(of: image).map { NodeID($0.nodeID) } + [try index.nodes.imageNode().id])
      let users = index.services.map(\.spec).filter { $0.task.container.image.isSameImage(as: image) }.map(\.name)
      try await index.client.pull(image, on: nodes.sorted(), for: users, isQuiet: quiet, index.options)
    }
    Terminal.safeLine((try? ImageReference(image).description) ?? image)
  }
}
