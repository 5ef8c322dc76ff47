import AccessControl
import ClusterModel
import ClusterStore
import Dispatching
import FoundationEssentials
package import GRPCCore
import ImageArchives
import ManagerCore
import NIOConcurrencyHelpers
import OCI
import Protection
import Stacks
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  static let largestChunk = 1 << 20

  /// The node that an image call is about.
  /// - Parameter text: the node's id. Empty means the manager that the client called, even if it forwarded the call.
  func imageNode(_ text: String) async throws -> (id: NodeID, operations: any NodeOperations) {
    let view = try await currentView()
    let node = text.isEmpty ? asked : try view.findNode(text).id
    if view.node(node)?.isWorker == false || node == identity.node && localNode == nil {
      throw WarrenError(
        .failedPrecondition,
        "\(node) runs no containers, so it has no images; it is a manager only; name a worker with --node")
    }
    guard let operations = try? operations(on: node, for: "") else {
      throw WarrenError(.unavailable, "node \(node) cannot be reached from \(identity.node); try again when it is back")
    }
    return (node, operations)
  }

  package func loadImage(
    request: RPCAsyncSequence<Warren_V1_LoadImageRequest, any Error>, context: ServerContext
  ) async throws -> Warren_V1_LoadImageResponse {
    let requests = SerialIterator(over: request)
    let first = NIOLockedValueBox(try await requests.next())
    let node = try await imageNode(first.withLockedValue { $0?.nodeID ?? "" })
    let archive = AsyncThrowingStream<[UInt8], any Error> {
      func next() async throws -> Warren_V1_LoadImageRequest? {
        if let message = first.withLockedValue({ $0.take() }) { return message }
        return try await requests.next()
      }
      while let message = try await next() {
        if message.chunk.count > Self.largestChunk {
          throw WarrenError(
            .invalidArgument,
            "a chunk has \(message.chunk.count) bytes; at most \(Self.largestChunk) are allowed; send smaller ones")
        }
        if !message.chunk.isEmpty { return Array(message.chunk) }
      }
      return nil
    }
    let view = store.view
    let hasStacks = view.services.contains { $0.spec.stack != nil }
    let mayReplace = hasStacks || !view.images.isEmpty
    let before = mayReplace ? try await context.whileConnected { try await node.operations.listImages() } : []
    let images = try await context.whileConnected { try await load(archive, on: node.id, node.operations) }
    for image in images where before.contains(where: { $0.reference == image.reference && $0.digest != image.digest }) {
      try await noteMove(of: view.imageRecords(named: image.reference), on: node.id, node.operations)
      try await store.update { try ControlRules.noteLoad(of: image, in: &$0) }
    }
    for image in images { try await noteForDownServices(image.reference, is: image.digest) }
    return .with { $0.images = images.map { $0.wire(on: node.id) } }
  }

  package func findLayer(
    request: Warren_V1_FindLayerRequest, context: ServerContext
  ) async throws -> Warren_V1_FindLayerResponse {
    let node = try await imageNode(request.nodeID)
    guard request.digest.utf8.count < 200 else { return .init() }
    if AuthorizedCall.current?.deployer?.ownLayers(in: store.view).contains(request.digest) == false { return .init() }
    let found = try await context.whileConnected { try await node.operations.hasLayer(request.digest) }
    return .with { $0.found = found }
  }

  /// Loads an archive on a node. Records the digests in the archive itself, since a worker could report false ones.
  private func load(
    _ archive: AsyncThrowingStream<[UInt8], any Error>, on node: NodeID, _ operations: any NodeOperations
  ) async throws -> [NodeImage] {
    var approve: ArchiveInspector.Approval?
    if let deployer = AuthorizedCall.current?.deployer {
      approve = { [store, audit] records, absent in
        audit?.name(object: records.map(\.id.rawValue).abridgedList)
        try deployer.requireLoadable(records, without: absent, in: store.view)
      }
    }
    let (images, records) = try await ArchiveInspector.inspect(archive, approve: approve, during: operations.loadImages)
    audit?.name(object: images.map(\.reference).abridgedList)
    guard images.count == records.count, records.allSatisfy({ images.contains(where: $0.matches) }) else {
      throw WarrenError(
        .dataLoss,
        "node \(node) reports other images than the archive has; nothing was recorded; "
          + "load it again, and examine that node if this repeats")
    }
    try await store.update { for record in records { try ImageRecords.record(record, on: node, in: &$0) } }
    return images
  }

  /// Updates the `known` image records after their tag has moved to another image on the node.
  func noteMove(of known: [ImageRecord], on node: NodeID, _ operations: any NodeOperations) async throws {
    if known.isEmpty { return }
    let images = try await operations.listImages()
    try await store.update { try ImageRecords.noteMove(of: known, on: node, to: images, in: &$0) }
  }

  package func followImages(
    request: Warren_V1_FollowImagesRequest, context: ServerContext
  ) async throws -> Warren_V1_FollowImagesResponse {
    for reference in request.references { try ServiceSpec.checkImage(reference) }
    if !request.ifDigest.isEmpty, (try? Digest(request.ifDigest)) == nil {
      throw WarrenError(.invalidArgument, "if_digest is not a digest; give sha256:HEX, or leave it out")
    }
    try await store.update {
      for image in request.references { try ImageRecords.follow(image, ifRegistryHas: request.ifDigest, in: &$0) }
    }
    return .init()
  }

  package func shareImage(
    request: Warren_V1_ShareImageRequest, response: RPCWriter<Warren_V1_ShareImageResponse>, context: ServerContext
  )
    async throws
  {
    let (view, id) = (store.view, NodeID(request.nodeID))
    let needed: [String?] = view.tasks(onNode: id).flatMap { [$0.spec.container.image, $0.nextImage?.reference] }
    guard try AuthorizedCall.ownNode() ?? id == id, needed.contains(request.reference) else {
      throw WarrenError(.permissionDenied, "a node may ask for the images of its own tasks only")
    }
    let target = try operations(on: id, for: "the image's destination")
    guard let name = try? ImageReference(request.reference).description else { return }
    let missing = MissingImage(reference: request.reference, digest: request.digest, ownDigest: request.ownDigest)
    if request.pulled {
      guard let pinned = ImageSupply.pulledCopy(of: missing, for: id, in: view) else { return }
      let copy = pulledCopy(of: pinned, digest: missing.digest, to: id, in: view)
      if copy.sources.isEmpty { return }
      try await response.write(.init())
      _ = try await context.whileConnected { try await copy.run(to: target) { _ in } }
      return
    }
    let supply = ImageSupply(of: missing, name: name, for: id, in: view)
    if supply == .own { try await response.write(.init()) }
    guard case .copy(let source) = supply else { return }
    let copy = imageCopy(of: source, to: id, in: view)
    // Send an empty reply before the slow copy. Without a reply in five seconds, the node would use the registry.
    let backups = copy.record.map { ImageBackups.sources(of: $0, in: view) } ?? []
    if copy.record != nil, !copy.sources.isEmpty || !backups.isEmpty { try await response.write(.init()) }
    let isCopied = try await context.whileConnected {
      let announce = { (source: String) in try await response.write(.with { $0.sourceNodeID = source }) }
      if try await copy.run(to: target, onStart: { try await announce($0.rawValue) }) { return true }
      guard let record = copy.record, let first = backups.first else { return false }
      try await announce("backup \(first.name)")
      try await restore(record, from: backups, to: target)
      return true
    }
    if isCopied, let record = copy.record {
      try await store.update { try ImageRecords.noteCopy(of: record, to: id, in: &$0) }
      if !missing.ownDigest.isEmpty { try await noteMove(of: view.imageRecords(named: name), on: id, target) }
    } else if !isCopied, !missing.ownDigest.isEmpty {
      throw WarrenError(
        .unavailable,
        "no connected node has the version that the service is pinned to; start one that does, "
          + "or take the present version with 'warren service update --force'")
    }
  }

  func imageCopy(of name: String, to id: NodeID, in view: StoreView) -> ImageCopy {
    let record = view.images[Identifier(name)]
    var sources: [NodeID: any NodeOperations] = [:]
    for node in view.imageSources(record, for: id) { sources[node] = try? operations(on: node, for: "") }
    return ImageCopy(name: name, record: record, sources: sources)
  }

  package func listImages(request: Warren_V1_ListImagesRequest, context: ServerContext) async throws
    -> Warren_V1_ListImagesResponse
  {
    let node = try await imageNode(request.nodeID)
    let images = try await context.whileConnected { try await node.operations.listImages() }.sorted {
      ($0.reference, $0.digest) < ($1.reference, $1.digest)
    }
    let records = store.view.images
    return .with {
      $0.images = images.map { image in
        var wire = image.wire(on: node.id, withDefaults: request.defaults)
        if let record = records[Identifier(image.reference)], record.matches(image) {
          wire.recordedAt = store.view.choiceTime(of: record).wire
          wire.isLocal = record.origin == .local
        }
        return wire
      }
    }
  }
}
