package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension ExportConsistency {
  package init(wire: Warren_V1_ExportConsistency) {
    self = wire.consistent ? .consistent : .live(reason: wire.reason.clipped(toBytes: 1024))
  }

  package var wire: Warren_V1_ExportConsistency {
    switch self {
    case .consistent: .with { $0.consistent = true }
    case .live(let reason): .with { $0.reason = reason }
    }
  }
}
