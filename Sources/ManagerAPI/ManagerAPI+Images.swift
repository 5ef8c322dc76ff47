import ClusterModel
import ClusterSecurity
import FoundationEssentials
package import GRPCCore
import Manager
import NIOConcurrencyHelpers
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// Images are loaded, pulled, listed and pruned on a node.
extension ManagerAPI {
  static let largestChunk = 1 << 20

  /// - Parameter text: its id; empty for the manager that was asked, which may have passed the call on to this one.
  private func imageNode(_ text: String) async throws -> (id: NodeID, operations: any NodeOperations) {
    let view = try await currentView()
    let node = text.isEmpty ? asked : try view.findNode(text).id
    if view.node(node)?.roles.contains(.worker) == false || node == identity.node && localNode == nil {
      throw WarrenError(
        .failedPrecondition, "\(node) runs no containers, so it has no images; it is a manager only; name a worker with --node")
    }
    return (node, try operations(on: node, for: "what it has of images"))
  }

  package func loadImage(
    request: RPCAsyncSequence<Warren_V1_LoadImageRequest, any Error>, context: ServerContext
  ) async throws -> Warren_V1_LoadImageResponse {
    let requests = SerialIterator<RPCAsyncSequence<Warren_V1_LoadImageRequest, any Error>>(request.makeAsyncIterator())
    let first = NIOLockedValueBox(try await requests.next())
    let node = try await imageNode(first.withLockedValue { $0?.nodeID ?? "" })
    let archive = AsyncThrowingStream<[UInt8], any Error> {
      func next() async throws -> Warren_V1_LoadImageRequest? {
        if let message = first.withLockedValue({ $0.take() }) { return message }
        return try await requests.next()
      }
      while let message = try await next() {
        if message.chunk.count > Self.largestChunk {
          throw WarrenError(.invalidArgument, "a chunk has \(message.chunk.count) bytes; at most \(Self.largestChunk) are allowed; send smaller ones")
        }
        if !message.chunk.isEmpty { return Array(message.chunk) }
      }
      return nil
    }
    let hasStacks = store.view.services.contains { $0.spec.stack != nil }
    let before = hasStacks ? try await context.whileConnected { try await node.operations.listImages() } : []
    let images = try await context.whileConnected { try await node.operations.loadImages(archive) }
    for image in images where before.contains(where: { $0.reference == image.reference && $0.digest != image.digest }) {
      try await store.update { try $0.noteLoad(of: image) }
    }
    return .with { $0.images = images.map { $0.wire(on: node.id) } }
  }

  package func pullImage(
    request: Warren_V1_PullImageRequest, response: RPCWriter<Warren_V1_PullImageProgress>, context: ServerContext
  ) async throws {
    try ServiceSpec.checkImage(request.reference)
    let node = try await imageNode(request.nodeID)
    let view = store.view
    let login = try view.registryLogin(for: request.reference).flatMap { try sealer.open($0.currentValue, in: view).login }
    try await context.whileConnected {
      for try await progress in try await node.operations.pullImage(request.reference, login: login) {
        if let digest = progress.image?.digest, !request.forServices.isEmpty {
          try await store.update {
            for name in request.forServices { try $0.notePull(of: request.reference, digest: digest, for: name) }
          }
        }
        try await response.write(progress.wire(on: node.id))
      }
    }
  }

  package func shareImage(request: Warren_V1_ShareImageRequest, response: RPCWriter<Warren_V1_ShareImageResponse>, context: ServerContext)
    async throws
  {
    let (view, id) = (store.view, NodeID(request.nodeID))
    let needed: [String?] = view.tasks(onNode: id).flatMap { [$0.spec.container.image, $0.nextImage?.reference] }
    guard try AuthorizedCall.ownNode() ?? id == id, needed.contains(request.reference) else {
      throw WarrenError(.permissionDenied, "a node may ask for the images of its own tasks only")
    }
    let target = try operations(on: id, for: "the image's destination")
    let peers = view.nodes.filter { $0.id != id && $0.description.featureLevel >= .stacks }.map(\.id)
    let found = await withTaskGroup(of: (node: NodeID, archive: AsyncThrowingStream<[UInt8], any Error>)?.self) { group in
      for peer in peers {
        guard let source = try? operations(on: peer, for: "") else { continue }
        group.addTask { (try? await withDeadline(.seconds(3)) { try await source.exportImage(request.reference) }).map { (peer, $0) } }
      }
      defer { group.cancelAll() }
      return await group.first { $0 != nil } ?? nil
    }
    guard let found else { return }
    try await response.write(.with { $0.sourceNodeID = found.node.rawValue })
    _ = try await context.whileConnected { try await target.loadImages(found.archive) }
  }

  package func listImages(request: Warren_V1_ListImagesRequest, context: ServerContext) async throws -> Warren_V1_ListImagesResponse {
    let node = try await imageNode(request.nodeID)
    let images = try await context.whileConnected { try await node.operations.listImages() }.sorted {
      ($0.reference, $0.digest) < ($1.reference, $1.digest)
    }
    return .with { $0.images = images.map { $0.wire(on: node.id) } }
  }

  package func pruneImages(request: Warren_V1_PruneImagesRequest, context: ServerContext) async throws -> Warren_V1_PruneImagesResponse {
    let node = try await imageNode(request.nodeID)
    let (references, freed) = try await context.whileConnected { try await node.operations.pruneImages() }
    return .with {
      $0.references = references.sorted()
      $0.freedBytes = freed
    }
  }
}
