import ClusterModel

/// The host ports that are published on this node: by its tasks, and as mesh ports by tasks anywhere. It does no I/O.
struct PortDemand {
  private var tasks: [TaskID: [PublishedPort]] = [:]
  private var endpoints: [NetworkRecord.ID: [PublishedPort]] = [:]
  /// The ports of each container, by its id. They are tracked apart from tasks, because a container outlives its
  /// assignment while it stops, and may run without one after the journal was lost.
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
