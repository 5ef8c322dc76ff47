package import ClusterModel
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

/// The first message of a worker's session.
package func openMessage(_ id: NodeID = "n1") -> Warren_V1_WorkerMessage {
  .with { $0.open.node = ClusterNode(id: id, roles: [.worker], description: NodeDescription(hostname: "\(id)")).wire }
}
