import SwiftProtobuf
import WarrenProto

/// The nodes, services and current tasks, which every page needs.
struct ObjectsEvent: Encodable {
  let nodes: [EncodableMessage]
  let services: [EncodableMessage]
  let tasks: [EncodableMessage]

  init(nodes: [Warren_V1_Node], services: [Warren_V1_Service], tasks: [Warren_V1_Task]) {
    self.nodes = nodes.map(EncodableMessage.init)
    self.services = services.map { EncodableMessage($0.summary) }
    self.tasks = tasks.map { EncodableMessage($0.summary) }
  }
}

extension Warren_V1_Service {
  /// The service without the fields that no page shows.
  fileprivate var summary: Self {
    var service = self
    let container = spec.task.container
    service.spec.task.container = .with { ($0.image, $0.mounts) = (container.image, container.mounts) }
    service.spec.clearUpdate()
    service.spec.clearRollback()
    return service
  }
}

extension Warren_V1_Task {
  /// A copy of the task with only the fields that the dashboard displays.
  fileprivate var summary: Self {
    .with {
      ($0.id, $0.serviceName, $0.slot, $0.nodeID) = (id, serviceName, slot, nodeID)
      $0.nodeDown = nodeDown
      if hasRun { $0.run = run }
      ($0.status.state, $0.status.message, $0.status.health.state) = (status.state, status.message, status.health.state)
    }
  }
}
