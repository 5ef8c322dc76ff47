package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension CatalogRecord {
  /// Nil for a record that this version cannot read.
  package init?(wire: Warren_V1_CatalogRecord) {
    let record: CatalogRecord? =
      switch wire.record {
      case .node(let node): try? .node(ClusterNode(wire: node))
      case .network(let network): .network(ClusterNetwork(wire: network))
      case .service(let service): try? .service(ClusterService(wire: service))
      case .task(let task): try? .task(ClusterTask(wire: task))
      case nil: nil
      }
    guard let record else { return nil }
    self = record
  }

  package var wire: Warren_V1_CatalogRecord {
    .with {
      switch self {
      case .node(let node): $0.node = node.wire
      case .network(let network): $0.network = network.wire
      case .service(let service): $0.service = service.wire
      case .task(let task): $0.task = task.wire
      }
    }
  }
}
