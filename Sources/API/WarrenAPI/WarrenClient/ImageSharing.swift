package import ClusterModel
import GRPCCore
import NIOConcurrencyHelpers
import SwiftProtobuf
package import WarrenProto

extension Warren_V1_WarrenAPI.ClientProtocol {
  /// Asks the managers to copy an image to this node from another node.
  /// - Returns: whether this node now has the image. False if no node has it, and also if no manager answers in time,
  ///   so that the node can still pull from a registry while the managers are down.
  /// - Throws: if a copy has begun and failed.
  package func loadFromPeer(_ image: MissingImage, on node: NodeID) async throws -> Bool {
    let hasBegun = NIOLockedValueBox(false)
    do {
      try await withCancellation {
        // The timeout: 5 s for the transfer to begin, then an hour for it to finish.
        try await Task.sleep(for: .seconds(5))
        if hasBegun.withLockedValue({ $0 }) { try await Task.sleep(for: .seconds(3600)) }
        return CancellationError()
      } _: {
        var request = Warren_V1_ShareImageRequest()
        request.reference = image.reference
        request.digest = image.digest
        request.ownDigest = image.ownDigest
        request.pulled = image.isPulled
        request.nodeID = node.rawValue
        try await self.shareImage(request) { response in
          for try await _ in response.messages { hasBegun.withLockedValue { $0 = true } }
        }
      }
    } catch {
      try Task.checkCancellation()
      let reason = (error as? RPCError).map { WarrenError($0).message } ?? "it took too long"
      if hasBegun.withLockedValue({ $0 }) {
        throw WarrenError(.unavailable, "the image \(image.reference) was not copied from another node; \(reason)")
      }
    }
    return hasBegun.withLockedValue { $0 }
  }
}
