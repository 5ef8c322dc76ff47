package import ClusterModel

/// Whether a node could run a group of tasks, by the scheduler's own filters. This is the only answer to "can this node
/// take it?" outside the scheduler. It does not look at the group's data, which the caller moves or finds.
package struct Fit {
  /// What a caller may leave out of the question.
  package enum Waiver: Sendable {
    /// The node is down, rebooting, draining, outdated or faulty, which is expected to end.
    case state
    /// Devices and paths, which an operator can add.
    case equipment
    /// The platform of the images.
    case platform
    /// Reservations, ports and the limits on the number of tasks.
    case room
  }

  private let members: [(task: ClusterTask, filters: [any PlacementFilter])]

  package init(_ tasks: [ClusterTask]) { members = tasks.map { ($0, Scheduler.filters(for: $0)) } }

  /// The fit of these slots' next tasks.
  /// - Parameter paths: the records of the relative paths that move along, so that their node constraints do not count.
  package init(slots: [(service: ClusterService, number: Int)], moving paths: PathRecords = PathRecords([])) {
    self.init(
      slots.map { service, number in
        var task = ClusterTask(nextOf: service, slot: number)
        task.spec.placement = paths.ownPlacement(of: task.spec)
        // A slot that gets no task now still needs a node that allows it, but no room there.
        if !service.isMeantToRun || number == 0 || !service.dataSlots.contains(number) {
          task.spec.reservations = Resources()
          task.spec.ports = []
          task.spec.placement.maxPerNode = 0
        }
        return task
      })
  }

  /// Why the group would not start on the node, or nil.
  /// - Parameters:
  ///   - others: the node's tasks. Those of the group's own slots do not count, because they are replaced.
  ///   - claims: the room that failovers hold.
  package func obstacle(
    on node: ClusterNode, beside others: [ClusterTask] = [], claims: [RoomClaim] = [], waiving waived: Set<Waiver> = []
  ) -> String? {
    func counts(_ unfit: Unfit) -> Bool { unfit.waiver.map(waived.contains) != true }
    func isOwn(_ other: ClusterTask) -> Bool { other.run == nil && members.contains { $0.task.hasSlot(of: other) } }
    var load = NodeLoad(node: node)
    if let unfit = AvailabilityFilter().check(load), counts(unfit) { return Self.text(of: unfit, on: node) }
    if !waived.contains(.state), let reason = node.isRebooting ? Self.text(of: .down, on: node) : node.outdatedReason {
      return reason
    }
    for other in others where other.isOccupying(node.id) && !isOwn(other) { load.add(other) }
    load.held = claims.filter { $0.node == node.id }.flatMap(\.tasks).filter { !isOwn($0) }
    for (task, filters) in members {
      let unfit = (filters + [HeldRoomFilter(task: task)]).lazy.compactMap { $0.check(load) }.first(where: counts)
      if let unfit { return Self.text(of: unfit, on: node, for: task.serviceName) }
      load.add(task)
    }
    return nil
  }

  private static func text(of unfit: Unfit, on node: ClusterNode, for service: String = "") -> String {
    let id = node.id
    return switch unfit {
    case .notWorker: "node \(id) runs no containers"
    case .down, .draining: "node \(id) is \(node.isRebooting ? "rebooting" : unfit.text)"
    case .runtime where node.runtimeProblem.isEmpty: "the disk of node \(id) has stalled"
    case .runtime: "node \(id) cannot use its container runtime"
    case .constraint(let text), .badConstraint(let text): "\(service) may not run on node \(id) (\(text))"
    case .platform: "the image of \(service) is not for the platform of node \(id)"
    case .device(let name): "node \(id) has no device \(name), which \(service) needs"
    default: "\(service) would not start on node \(id): \(unfit.text)"
    }
  }
}

extension Unfit {
  /// Nil for a reason that no caller may waive.
  fileprivate var waiver: Fit.Waiver? {
    switch self {
    case .down, .runtime, .draining, .awaited, .outdated: .state
    case .device, .path: .equipment
    case .platform: .platform
    case .memory, .cpus, .port, .held, .maxPerNode, .taskLimit: .room
    case .notWorker, .constraint, .badConstraint, .outsideNetwork, .withoutNetworkOwner: nil
    }
  }
}

extension ClusterTask {
  /// A stand-in for the slot's next task, to ask where it would fit.
  package init(nextOf service: ClusterService, slot: Int) {
    self.init(
      id: "", serviceID: service.id, serviceName: service.spec.name, slot: slot, revision: service.revision,
      spec: service.spec.task)
  }
}
