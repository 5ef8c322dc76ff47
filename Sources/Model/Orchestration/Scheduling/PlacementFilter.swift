import ClusterModel

/// One condition on the node of a task, made ready for one task spec.
protocol PlacementFilter {
  /// Nil when the node passes.
  func check(_ load: NodeLoad) -> Unfit?
}

/// The node is a worker, there, and taking tasks.
struct AvailabilityFilter: PlacementFilter {
  var allowsDraining = false

  func check(_ load: NodeLoad) -> Unfit? {
    if !load.node.isWorker { return .notWorker }
    if load.node.state != .ready { return .down }
    if !load.node.runtimeProblem.isEmpty { return .runtime(load.node.runtimeProblem) }
    return load.node.availability == .active || allowsDraining ? nil : .draining
  }
}

struct ConstraintFilter: PlacementFilter {
  private let constraints: [(text: String, parsed: Constraint?)]

  init(_ placement: Placement) { constraints = placement.constraints.map { ($0, try? Constraint(parsing: $0)) } }

  func check(_ load: NodeLoad) -> Unfit? {
    for (text, constraint) in constraints {
      guard let constraint else { return .badConstraint(text) }
      if !constraint.matches(load.node) { return .constraint(constraint.description) }
    }
    return nil
  }
}

/// Reservations fit into what the node's tasks leave.
struct ResourceFilter: PlacementFilter {
  let reservations: Resources

  func check(_ load: NodeLoad) -> Unfit? {
    if let free = load.freeMemory, reservations.memoryBytes > free {
      return .memory(need: reservations.memoryBytes, free: free)
    }
    if let free = load.freeNanoCPUs, reservations.nanoCPUs > free {
      return .cpus(need: reservations.nanoCPUs, free: free)
    }
    return nil
  }
}

/// No task of another service holds a host port that this one publishes.
struct HostPortFilter: PlacementFilter {
  let ports: PortIndex
  /// Nil for a task that shares its ports with nobody.
  let sharedBy: ServiceID?

  init(_ task: ClusterTask) {
    ports = PortIndex(task.spec.ports)
    sharedBy = task.spec.network == .bridge ? task.serviceID : nil
  }

  func check(_ load: NodeLoad) -> Unfit? {
    for held in load.ports where !isShared(held) {
      if let port = ports.conflict(with: held.port) { return .port(port, holder: held.holder) }
    }
    return nil
  }

  private func isShared(_ held: NodeLoad.HeldPort) -> Bool { sharedBy != nil && held.sharedBy == sharedBy }
}

/// An older worker would ignore the fields that it does not know, and start the container without them.
struct FeatureLevelFilter: PlacementFilter {
  let level: FeatureLevel

  func check(_ load: NodeLoad) -> Unfit? {
    load.node.description.featureLevel < level ? .outdated([load.node.id], level) : nil
  }
}

/// On a node's bridge the task would be in none of its networks.
struct ClusterNetworkFilter: PlacementFilter {
  func check(_ load: NodeLoad) -> Unfit? { load.node.blocks.isEmpty ? .outsideNetwork : nil }
}

struct NetworkOwnerFilter: PlacementFilter {
  let service: String
  let nodes: Set<NodeID>

  func check(_ load: NodeLoad) -> Unfit? { nodes.contains(load.node.id) ? nil : .withoutNetworkOwner(service) }
}

struct MaxPerNodeFilter: PlacementFilter {
  let service: ServiceID
  let limit: Int

  func check(_ load: NodeLoad) -> Unfit? {
    limit > 0 && load.tasksByService[service, default: 0] + load.stoppingByService[service, default: 0] >= limit
      ? .maxPerNode(limit) : nil
  }
}

/// No node of the same platform has found lately that the image is for others.
struct PlatformFilter: PlacementFilter {
  let image: String
  let mismatches: [NodePlatform: Timestamp]

  func check(_ load: NodeLoad) -> Unfit? {
    let platform = NodePlatform(load.node)
    return mismatches[platform] == nil ? nil : .platform(image: image, platform.description)
  }
}
