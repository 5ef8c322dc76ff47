import ClusterModel
package import GRPCCore
package import WarrenProto

/// Selects the events that concern a set of services: events of the services and their tasks, and of their deploys,
/// data and nodes.
package struct Timeline: Sendable {
  /// The kinds of node event to include, because they can explain what happened to the node's tasks.
  private static let nodeActions: Set = [
    "booted", "outage", "rebooting", "down", "up", "degraded", "recovered", "disk-low", "disk-recovered", "draining",
  ]

  package let services: Set<String>
  private let stack: String
  private let isWholeStack: Bool
  private let volumes: Set<String>
  private var nodes: Set<String>

  /// - Parameter tasks: the tasks of these services.
  package init(services: Set<String>, stack: String, isWholeStack: Bool, tasks: [Warren_V1_Task]) {
    self.services = services
    self.stack = stack
    self.isWholeStack = isWholeStack
    volumes = Set(tasks.flatMap { $0.volumes + $0.paths }.map(\.volumeID))
    nodes = Set(tasks.map(\.nodeID))
  }

  /// Whether the event concerns the selected services. Pass events oldest first: task events reveal which nodes the
  /// services ran on, and only those nodes' events are included.
  package mutating func includes(_ event: Warren_V1_Event) -> Bool {
    switch event.kind {
    case .service, .task:
      let isOfWholeStack = isWholeStack && event.stack == stack
      guard services.contains(event.serviceName) || isOfWholeStack else { return false }
      nodes.insert(event.nodeID)
      return true
    case .stack:
      let mayAffectServices = event.services.isEmpty || !services.isDisjoint(with: event.services)
      return event.id == stack && (isWholeStack || mayAffectServices)
    case .operation: return !stack.isEmpty && event.stack == stack
    case .volume: return volumes.contains(event.id)
    case .node: return nodes.contains(event.id) && Self.nodeActions.contains(event.action)
    // Apart from "created", cluster events (such as a gap in the event log) concern all services.
    default: return event.kind == .cluster && event.action != "created"
    }
  }
}

extension Warren_V1_Event {
  /// The name of the service that the event concerns. Task events from before 0.6.0 have no field for it, so it is
  /// taken from the task's name, `SERVICE.SLOT`.
  package var serviceName: String {
    kind == .service ? name : services.first ?? String(name[..<(name.lastIndex(of: ".") ?? name.endIndex)])
  }
}

extension WarrenClient {
  /// Returns the event filter for a service or a stack. An unknown name is allowed: deleted objects still have events.
  package func timeline(ofService service: String?, stack: String?, _ options: CallOptions) async throws -> Timeline {
    let found = try await allServices(options).filter {
      [$0.spec.name, $0.id].contains(service) || stack != nil && $0.stack == stack
    }
    let names = Set(found.map(\.spec.name) + [service].compactMap(\.self))
    let tasks = try await allTasks(service: "", currentOnly: false, options).filter { names.contains($0.serviceName) }
    return Timeline(services: names, stack: stack ?? found.first?.stack ?? "", isWholeStack: stack != nil, tasks: tasks)
  }
}
