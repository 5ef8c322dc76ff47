package import ClusterModel

/// One replica of a service, with the task spec of one revision. These determine which data each mount refers to.
package struct DataSlot {
  package let serviceID: ServiceID
  package let service: String
  package let stack: String?
  package let project: String?
  /// 0 for a global service.
  package let number: Int
  package let task: TaskSpec
  /// Whether this is a one-off command, which has its own anonymous volumes and must not move a path to another node.
  private(set) var isOneOff = false

  package init(_ service: ClusterService, _ number: Int) {
    serviceID = service.id
    self.service = service.spec.name
    stack = service.spec.stack
    project = service.spec.project
    self.number = number
    task = service.spec.task
  }

  package init(_ task: ClusterTask, of service: ClusterService?) {
    serviceID = task.serviceID
    self.service = task.serviceName
    stack = service?.spec.stack
    project = service?.spec.project
    number = task.slot
    self.task = task.spec
    isOneOff = task.isOneOff
  }

  /// Whether all replicas use the same host paths on one node, as in Compose. They do unless the Compose file has a
  /// setting that spreads the replicas over several nodes.
  package var sharesPaths: Bool {
    let spreads =
      task.pin || task.placement.maxPerNode > 0 || !task.placement.spread.isEmpty
      || task.ports.contains { !$0.isMesh } || task.namedVolumes.contains { $0.source.contains("{") }
    return project != nil && !spreads && task.pinsSlots
  }

  /// This slot as an entry of `ClusterVolume.lastUsers`.
  package var user: ClusterVolume.User { .init(service: service, stack: stack ?? "", slot: sharesPaths ? 0 : number) }

  package func ownKey(of path: String) -> DataKey { .path(path, ofService: service, slot: number) }

  /// The keys under which to look up an absolute path, from slot scope to stack scope. The first match is used.
  package func keys(of path: String) -> [DataKey] {
    guard number == 1 || number > 1 && sharesPaths else { return [ownKey(of: path)] }
    let own = Set([number, 1]).sorted(by: >).map { DataKey.path(path, ofService: service, slot: $0) }
    return own + (stack.map { [.path(path, ofStack: $0)] } ?? [])
  }

  /// The name of the mount's volume. Nil unless it is a named volume whose name is independent of the node and task.
  package func volumeName(of mount: Mount) -> String? {
    guard mount.kind == .volume, !mount.source.isEmpty else { return nil }
    guard mount.source.contains("{") else { return mount.source }
    return TaskTemplate(service: serviceID, name: service, slot: number).resolve(mount.source)
  }
}

extension ServiceSpec {
  /// The name of the service's Compose project: its stack, or the project name that `warren apply` recorded.
  package var project: String? { stack ?? labels[Self.projectLabel] }
}

extension Placement {
  /// The prefix of the constraint that ties a template to the node which has its relative paths.
  package static let nodeConstraint = "node.id=="

  package func names(_ node: NodeID?) -> Bool { constraints.contains(Self.nodeConstraint + (node?.rawValue ?? "")) }

  /// - Parameter node: nil if the node was removed, in which case only constraints on its id are checked.
  package func allows(_ id: NodeID, _ node: ClusterNode?) -> Bool {
    if constraints.isEmpty { return true }
    let known = node ?? ClusterNode(id: id, roles: [], description: NodeDescription(hostname: ""))
    return constraints.compactMap { try? Constraint(parsing: $0) }.allSatisfy {
      $0.matches(known) || node == nil && $0.key != .id
    }
  }
}

extension TaskSpec {
  /// The writable bind-mount sources that a node creates if they are missing. Each keeps the slot on one node.
  package var createdPaths: [String] { writableBinds.filter(\.createsSource).compactMap(\.dataPath) }

  /// Whether the service must record each slot's node explicitly. True if the user set `pin`, or if the slots must stay
  /// on their nodes but no bind-mounted path already keeps them there.
  package var needsPins: Bool { pin || pinsSlots && createdPaths.isEmpty }
}
