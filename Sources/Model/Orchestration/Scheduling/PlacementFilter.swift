import ClusterModel

/// One condition that a node must meet to take a task. A filter is built for one task, and then applied to each node.
protocol PlacementFilter {
  /// Nil when the node passes.
  func check(_ load: NodeLoad) -> Unfit?
}

/// Requires a worker that is ready, has a working runtime, and is not draining.
struct AvailabilityFilter: PlacementFilter {
  var allowsDraining = false

  func check(_ load: NodeLoad) -> Unfit? {
    if !load.node.isWorker { return .notWorker }
    if load.node.state != .ready { return .down }
    if !load.node.runtimeProblem.isEmpty { return .runtime(load.node.runtimeProblem) }
    if load.node.isOwnDiskStalled { return .runtime("its disk has stalled") }
    return load.node.availability == .active || allowsDraining ? nil : .draining
  }
}

/// Excludes nodes that have not reported their data since the cluster was restored, even if they are stored as ready.
struct AwaitedFilter: PlacementFilter {
  let nodes: Set<NodeID>

  func check(_ load: NodeLoad) -> Unfit? { nodes.contains(load.node.id) ? .awaited : nil }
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

/// Requires that the task's reservations fit into the node's unreserved resources.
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

/// Requires that the node has fewer than `ClusterNode.mostTasks` tasks.
struct TaskLimitFilter: PlacementFilter {
  func check(_ load: NodeLoad) -> Unfit? { load.taskCount >= ClusterNode.mostTasks ? .taskLimit : nil }
}

/// Requires that each of the task's host ports is free on the node, or is used only by tasks of the same service.
struct HostPortFilter: PlacementFilter {
  let ports: PortIndex
  /// Nil if the task cannot share its ports, as with host networking.
  let sharedBy: ServiceID?
  let mayBorrow: Bool

  init(_ task: ClusterTask) {
    ports = PortIndex(task.spec.ports)
    sharedBy = task.spec.network == .bridge ? task.serviceID : nil
    mayBorrow = task.isOneOff
  }

  func check(_ load: NodeLoad) -> Unfit? {
    for held in load.ports where !isShared(held) && !(mayBorrow && held.isIdle) {
      if let port = ports.conflict(with: held.port) { return .port(port, holder: held.holder) }
    }
    return nil
  }

  private func isShared(_ held: NodeLoad.HeldPort) -> Bool { sharedBy != nil && held.sharedBy == sharedBy }
}

/// Excludes outdated nodes. Their worker would ignore unknown fields, and start the container without those settings.
struct VersionFilter: PlacementFilter {
  func check(_ load: NodeLoad) -> Unfit? { load.node.isOutdated ? .outdated([load.node.id]) : nil }
}

/// Requires a node that has joined the cluster network. Elsewhere, the task could not be attached to its networks.
struct ClusterNetworkFilter: PlacementFilter {
  func check(_ load: NodeLoad) -> Unfit? { load.node.blocks.isEmpty ? .outsideNetwork : nil }
}

struct NetworkOwnerFilter: PlacementFilter {
  let service: String
  let nodes: Set<NodeID>

  func check(_ load: NodeLoad) -> Unfit? { nodes.contains(load.node.id) ? nil : .withoutNetworkOwner(service) }
}

/// Requires that the node has the container's devices.
struct DeviceFilter: PlacementFilter {
  let container: ContainerSpec

  func check(_ load: NodeLoad) -> Unfit? { load.node.missingDevice(of: container).map(Unfit.device) }
}

/// Excludes the nodes that are known to lack a path which the task's mounts do not create.
struct PathFilter: PlacementFilter {
  let paths: [String]

  func check(_ load: NodeLoad) -> Unfit? { paths.first(where: load.node.missingPaths.contains).map(Unfit.path) }
}

struct MaxPerNodeFilter: PlacementFilter {
  let service: ServiceID
  let limit: Int

  func check(_ load: NodeLoad) -> Unfit? {
    limit > 0 && load.tasksByService[service, default: 0] + load.stoppingByService[service, default: 0] >= limit
      ? .maxPerNode(limit) : nil
  }
}

/// Excludes the nodes for whose platform the image is known not to exist, or has recently been rejected.
struct PlatformFilter: PlacementFilter {
  let container: ContainerSpec
  var mismatches: [NodePlatform: Timestamp] = [:]

  func check(_ load: NodeLoad) -> Unfit? {
    let isRejected = !mismatches.isEmpty && mismatches[NodePlatform(load.node)] != nil
    guard isRejected || load.node.lacksPlatform(of: container) else { return nil }
    return .platform(image: container.image, NodePlatform(load.node).description)
  }
}
