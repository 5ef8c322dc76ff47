import ClusterModel
package import GRPCCore
import OCI
import Synchronization
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Loads an image archive on a node, sending only the layers that the node lacks.
  /// - Parameter node: the target node. If empty, the node of the manager that this client is connected to.
  package func loadImages(_ archive: ArchiveFile, on node: String, _ options: CallOptions) async throws
    -> [Warren_V1_Image]
  {
    var digests: [[UInt8]: Digest] = [:]
    if archive.rewind() {
      digests = try ThinArchive.digests(reading: archive.read)
      _ = archive.rewind()
    }
    let hasOmitted = Atomic(false)
    do {
      return try await send(
        archive, to: node, options,
        ThinArchive(digests: digests) { digest in
          let found = await hasLayer(digest, on: node)
          if found { hasOmitted.store(true, ordering: .relaxed) }
          return found
        })
    } catch let error as WarrenError where error.code == .invalidArgument {
      // A layer that was skipped because the node had it may since have been garbage-collected. Retry with all layers.
      guard hasOmitted.load(ordering: .relaxed), archive.rewind() else { throw error }
      return try await send(archive, to: node, options, ThinArchive(digests: [:]) { _ in false })
    }
  }

  /// Whether the node has the layer. Also returns false if the call fails.
  private func hasLayer(_ digest: Digest, on node: String) async -> Bool {
    let request = Warren_V1_FindLayerRequest.with {
      $0.nodeID = node
      $0.digest = "\(digest)"
    }
    return (try? await stub.findLayer(request, options: .limited(to: .seconds(20))).found) ?? false
  }

  private func send(
    _ archive: ArchiveFile, to node: String, _ options: CallOptions, _ thin: ThinArchive
  ) async throws -> [Warren_V1_Image] {
    try await archive.reportingReadErrors {
      try await stream { stub in
        try await stub.loadImage(options: options) { writer in
          var thin = thin
          try await writer.write(.with { $0.nodeID = node })
          while let chunk = try archive.read() {
            // If the archive is damaged, stop sending. The node then rejects the incomplete archive with an error.
            guard let bytes = try? await thin.rewrite(chunk) else { return }
            if !bytes.isEmpty { try await writer.write(.with { $0.chunk = .init(bytes) }) }
          }
          try await writer.write(.with { $0.chunk = .init(thin.end) })
        }.images
      }
    }
  }
}
