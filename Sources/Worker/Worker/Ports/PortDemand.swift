import ClusterModel

/// The host ports that this node must publish: those of its own tasks, and the routing-mesh ports of all tasks.
struct PortDemand {
  private var tasks: [TaskID: [PublishedPort]] = [:]
  private var endpoints: [NetworkRecord.ID: [PublishedPort]] = [:]
  /// The published ports of each container, by container id. A container can exist without an assigned task: while it
  /// stops, or after the journal was lost.
  var containers: [String: [PublishedPort]] = [:]

  mutating func apply(_ state: Assignment) {
    state.apply(\.tasks, to: &tasks) { task in
      let isLive = task.isMeantToRun && !task.status.state.isTerminal
      return isLive && !task.spec.ports.isEmpty ? task.spec.ports : nil
    }
    state.apply(\.network, to: &endpoints) { record in
      guard case .endpoint(let endpoint) = record else { return nil }
      return endpoint.meshPorts.isEmpty ? nil : endpoint.meshPorts
    }
  }

  func wants(_ port: OwnPort) -> Bool {
    tasks.values.contains(where: port.isWanted) || endpoints.values.contains(where: port.isWanted)
      || containers.values.contains(where: port.isWanted)
  }
}
