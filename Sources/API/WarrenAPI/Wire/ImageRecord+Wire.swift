package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension ImageRecord {
  package init(wire: Warren_V1_ImageRecord) {
    self.init(reference: wire.reference, digests: Set(wire.digests), archiveBytes: wire.archiveBytes)
    meta = Meta(wire: wire.meta)
    nodes = Set(wire.nodeIds.map { NodeID($0) })
    layers = Set(wire.layers)
    lastUser = wire.lastUser
    unusedSince = wire.hasUnusedSince ? Timestamp(wire: wire.unusedSince) : nil
    origin = Origin(rawValue: UInt8(clamping: wire.origin.rawValue)) ?? .local
    originDigest = wire.originDigest
    isReplaced = wire.replaced
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_ImageRecord {
    .with {
      $0.reference = id.rawValue
      $0.meta = meta.wire
      $0.digests = digests.sorted()
      $0.layers = layers.sorted()
      $0.archiveBytes = archiveBytes
      $0.nodeIds = nodes.map(\.rawValue).sorted()
      $0.lastUser = lastUser
      if let unusedSince { $0.unusedSince = unusedSince.wire }
      $0.origin = Warren_V1_ImageOrigin(rawValue: Int(origin.rawValue)) ?? .unspecified
      $0.originDigest = originDigest
      $0.replaced = isReplaced
      $0.restore(unknown)
    }
  }
}
