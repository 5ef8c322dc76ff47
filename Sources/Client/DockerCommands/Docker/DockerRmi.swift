import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct DockerRmi: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rmi", abstract: "Remove images from all nodes.",
    discussion: example("warren docker rmi nginx:1.25"))

  @Argument(help: "Names or ids.") var images: [String]
  @Flag(name: .shortAndLong, help: "An image that does not exist is ignored. One in use still stays.") var force =
    false

  func run() async throws {
    try await ContainerIndex.connected { index in
      let inventory = await ImageInventory(of: index.nodes, index.client)
      if !force, let missing = images.first(where: { inventory.find($0).isEmpty }) {
        throw WarrenError(.notFound, "No such image: \(missing); see 'warren docker images'")
      }
      let copies = images.flatMap(inventory.find)
      // Keep a service's image on all nodes, since the service may have to move when its node fails.
      let needed = index.services.flatMap { inventory.copies(of: $0.spec.task.container.image) }
      let used = Set((copies.filter(\.inUse) + copies.filter(needed.contains)).map(\.reference))
      let result = try await index.client.removeImages(
        copies.filter { !used.contains($0.reference) }, index.options.callOptions)
      for name in result.removed { Terminal.safeLine("Untagged: \(name)") }
      guard let kept = used.union(result.inUse).min() else { return }
      throw WarrenError(.failedPrecondition, "image \(kept) is kept, because a container uses it; remove that first")
    }
  }
}
