import ClusterModel
package import GRPCCore
import OCI
import Synchronization
package import WarrenAPI
package import WarrenProto

extension WarrenClient {
  /// Sends only the layers that the node lacks.
  /// - Parameter node: empty means the manager that is asked.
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
      // The node may have collected a layer since it was asked.
      guard hasOmitted.load(ordering: .relaxed), archive.rewind() else { throw error }
      return try await send(archive, to: node, options, ThinArchive(digests: [:]) { _ in false })
    }
  }

  /// False also if the manager is too old to say.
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
            // The node explains what is wrong with an archive that ends here.
            guard let bytes = try? await thin.rewrite(chunk) else { return }
            if !bytes.isEmpty { try await writer.write(.with { $0.chunk = .init(bytes) }) }
          }
          try await writer.write(.with { $0.chunk = .init(thin.end) })
        }.images
      }
    }
  }
}
