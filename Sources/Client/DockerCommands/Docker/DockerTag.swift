import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import FileCopy
import Foundation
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
      let archive = try Self.archive(naming: image, name)
      let nodes = Set(copies.filter { $0.digest == image.digest }.map(\.nodeID))
      for node in nodes.sorted() { try await load(archive, on: node, index) }
      if index.nodes.readyWorkers.allSatisfy({ nodes.contains($0.id.rawValue) }) { return }
      let list = nodes.sorted().joined(separator: ", ")
      Terminal.warn("only \(list) got \(target); other nodes cannot copy it if it is a multi-platform image")
    }
  }

  /// Builds an image archive that adds the tag `name` to an image that the node already has. The archive holds only an
  /// index. Its descriptor has size -1, so the node looks up the real descriptor; an older node refuses the archive.
  static func archive(naming image: Warren_V1_Image, _ name: String) throws -> [UInt8] {
    let digest = try Digest(image.digest)
    var entry = Descriptor(mediaType: MediaType.ociManifest, digest: digest, size: -1)
    entry.annotations = ["io.containerd.image.name": name]
    let index = Array(try JSONEncoder().encode(Index(manifests: [entry])))
    let file = TarMember(file: "index.json", size: index.count)
    // Declare the image's size, which the leader uses as the size limit when it copies the image to other nodes.
    let content = OmittedLayer(digest: digest, size: image.sizeBytes, head: [])
    let link = TarMember(hardLink: "blobs/sha256/\(digest.hex)", to: content.link)
    return [file.header, index, file.padding, link.header, TarMember.endOfArchive].flatMap(\.self)
  }

  private func load(_ archive: [UInt8], on node: String, _ index: ContainerIndex) async throws {
    var request = Warren_V1_LoadImageRequest()
    request.nodeID = node
    request.chunk = Data(archive)
    _ = try await index.client.stream { [request] stub in
      try await stub.loadImage(options: index.options.streamOptions) { try await $0.write(request) }
    }
  }
}
