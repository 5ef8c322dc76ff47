import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import Manifests
import OCI
import WarrenAPI
import WarrenProto

struct DockerTag: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tag", abstract: "Give an image a further name, on the nodes that have it.",
    discussion: example("warren docker tag web:1 web:latest"))

  @Argument(help: "Name or id of the image.") var source: String
  @Argument(help: "The new name.") var target: String

  func validate() throws {
    if target.contains("@") { throw ValidationError("a new name cannot have a digest; use NAME[:TAG]") }
  }

  func run() async throws {
    try ImageText.check(image: target)
    let name = try ImageReference(target).description
    try await ContainerIndex.connected { index in
      let copies = await ImageInventory(of: index.nodes, index.client).find(source).sorted(on: \.nodeID)
      // The tag may name different images on different nodes, so prefer the image on this machine's node.
      let local = try index.nodes.imageNode().id.rawValue
      guard let image = copies.first(where: { $0.nodeID == local }) ?? copies.first else {
        throw WarrenError(.notFound, "No such image: \(source); see 'warren docker images'")
      }
      if image.reference == name { return }
      let same = copies.filter { $0.digest == image.digest }.distinct(by: \.nodeID)
      for copy in same { try await index.client.tagImage(copy, as: name, index.options.streamOptions) }
      let nodes = Set(same.map(\.nodeID))
      if index.nodes.readyWorkers.allSatisfy({ nodes.contains($0.id.rawValue) }) { return }
      let list = nodes.sorted().joined(separator: ", ")
      Terminal.warn("only \(list) got \(target); other nodes cannot copy it if it is a multi-platform image")
    }
  }
}
