import ClusterModel

/// The host ports that are published on this node: by its tasks, and as mesh ports by tasks anywhere. Pure.
struct PortDemand {
  private var tasks: [TaskID: [PublishedPort]] = [:]
  private var endpoints: [NetworkRecord.ID: [PublishedPort]] = [:]
  /// A container outlives its task's assignment while it stops, and may run without one after the journal was lost.
  var containers: [String: [PublishedPort]] = [:]

  mutating func apply(_ state: Assignment) {
    if state.isComplete {
      tasks = [:]
      endpoints = [:]
    }
    for id in state.tasks.removed { tasks[id] = nil }
    for task in state.tasks.updated {
      let isLive = task.desiredState == .running && !task.status.state.isTerminal
      tasks[task.id] = isLive && !task.spec.ports.isEmpty ? task.spec.ports : nil
    }
    for id in state.network.removed { endpoints[id] = nil }
    for record in state.network.updated {
      guard case .endpoint(let endpoint) = record else { continue }
      endpoints[record.id] = endpoint.meshPorts.isEmpty ? nil : endpoint.meshPorts
    }
  }

  func wants(_ port: OwnPort) -> Bool {
    tasks.values.contains(where: port.isWanted) || endpoints.values.contains(where: port.isWanted)
      || containers.values.contains(where: port.isWanted)
  }
}
