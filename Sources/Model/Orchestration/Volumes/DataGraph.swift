package import ClusterModel

/// A graph of which data and which services belong together, built from the services' templates.
///
/// The vertices are slots and data records. An edge says that a slot writes or reads a record, that one path contains
/// another, or that two slots share a network namespace. The queries return connected components along some kinds of
/// edge. See docs/design/data.md.
package struct DataGraph {
  /// One mount of stored data.
  package struct Use {
    package let target: String
    package let record: ClusterVolume
    package let writes: Bool
  }

  /// One slot of a service, or a global service on one node.
  package struct User {
    package let service: ClusterService
    package let slot: Int
    package let uses: [Use]

    package var displayName: String { "\(service.spec.name).\(slot)" }
    /// The uses for which the slot has to be on the record's node.
    package var localUses: [Use] { uses.filter { !$0.record.isSpread(for: service.spec.name) } }
  }

  /// The result of a query: records and slots that belong together. Both lists are sorted by name.
  package struct Group {
    package let records: [ClusterVolume]
    package let users: [User]
  }

  private enum Vertex: Hashable {
    case user(Int)
    case record(VolumeID)
    /// Data that has no record yet.
    case newVolume(String)
    case newPath(String, project: String?)
    /// A service that used to mount data which now has no writer, for example after `compose down`.
    case formerUser(String, NodeID?)
  }

  private enum Edge {
    case writes, reads, contains, sharesNetwork
  }

  package private(set) var users: [User] = []
  private var records: [VolumeID: ClusterVolume] = [:]
  private var written: Set<VolumeID> = []
  private var edges: [Vertex: [(kind: Edge, to: Vertex)]] = [:]
  private let bindings: DataBindings

  package init(services: some Sequence<ClusterService>, records all: [ClusterVolume], nodes: some Sequence<ClusterNode>)
  {
    bindings = DataBindings(all, nodes: nodes)
    for record in all { records[record.id] = record }
    let services = services.filter { !$0.deleting }.sorted { $0.spec.name < $1.spec.name }
    let networkOwners = Set(services.map { $0.spec.task.networkOf.lowercased() })
    for service in services {
      addUsers(of: service, isNetworkOwner: networkOwners.contains(service.spec.name.lowercased()))
    }
    linkNewPaths()
    linkNetworks()
    linkRecords(all, services: services)
  }

  // MARK: Queries

  /// The records and slots that must be on the same node as these records, or as this slot.
  ///
  /// The search does not continue through a directory that Warren neither moves nor restores. That way, a monitoring
  /// service that mounts `/home` does not tie together all stacks with data below `/home`.
  package func sameNode(as start: [ClusterVolume] = [], slot: (service: ServiceID, number: Int)? = nil) -> Group {
    let own = users.indices.filter { users[$0].service.id == slot?.service && users[$0].slot == slot?.number }
    return closure(of: start, users: own, along: [.writes, .reads, .contains, .sharesNetwork]) { record in
      record.nodeID == nil || record.hold == .lost || record.shared != nil || record.backupMethod != .off
        || ![.absolutePath, .mount].contains(outermost(record).kind)
    }
  }

  /// The records that must be backed up and restored together with `start`, as of one point in time. The search stops
  /// at data that is not backed up by a point-in-time copy.
  package func sameMoment(as start: [ClusterVolume]) -> Group {
    closure(of: start, users: [], along: [.writes, .contains]) {
      $0.backupMethod == .copy || outermost($0).backupMethod == .copy
    }
  }

  /// The strongest tie by the data of another task that shares this task's network namespace. That data keeps both
  /// tasks on their node, since the other task would not find its network there afterwards.
  package func tieInNetwork(of task: ClusterTask) -> Tie? {
    let own = users.indices.filter { users[$0].service.id == task.serviceID && users[$0].slot == task.slot }
    let group = closure(of: [], users: own, along: [.sharesNetwork]) { _ in false }
    let ties = group.users.filter { $0.service.id != task.serviceID }.flatMap { user in
      user.localUses.compactMap { use -> Tie? in
        let record = use.record
        guard record.nodeID != nil, task.nodeID == nil || record.nodeID == task.nodeID else { return nil }
        let isLoose = record.kind == .anonymous && record.standby == nil
        let limit = isLoose ? user.service.spec.limitOfAnonymousVolumes : .loss
        return limit.map { Tie(cause: .dataInNetwork(VolumeBinding(record, at: "", pins: true)), limit: $0) }
      }
    }
    return ties.first { $0.limit == .loss } ?? ties.first
  }

  package func services(using records: [ClusterVolume]) -> [ClusterService] {
    let ids = Set(records.map(\.id))
    return users.filter { $0.uses.contains { ids.contains($0.record.id) } }.map(\.service)
  }

  package func isWritten(_ record: ClusterVolume) -> Bool { written.contains(record.id) }

  package func outermost(_ record: ClusterVolume) -> ClusterVolume { bindings.paths.outermost(record) }

  /// Collects everything reachable along these kinds of edge. A record that is on another node, or for which
  /// `continues` is false, is included, but the search does not continue through it.
  private func closure(
    of start: [ClusterVolume], users first: [Int], along kinds: Set<Edge>, continues: (ClusterVolume) -> Bool
  ) -> Group {
    let nodes = Set(start.compactMap(\.nodeID))
    var found = Dictionary(start.map { ($0.id, $0) }) { first, _ in first }
    var open = start.map { Vertex.record($0.id) } + first.map(Vertex.user)
    var seen = Set(open)
    while let vertex = open.popLast() {
      for edge in edges[vertex] ?? [] where kinds.contains(edge.kind) && seen.insert(edge.to).inserted {
        if case .record(let id) = edge.to, let record = records[id] {
          found[id] = record
          guard nodes.isEmpty || record.nodeID.map(nodes.contains) != false, continues(record) else { continue }
        }
        open.append(edge.to)
      }
    }
    let reached = users.indices.filter { seen.contains(.user($0)) }
    return Group(records: found.values.sorted { $0.backupName < $1.backupName }, users: reached.map { users[$0] })
  }

  // MARK: Building

  private mutating func link(_ one: Vertex, _ kind: Edge, _ other: Vertex) {
    edges[one, default: []].append((kind, other))
    edges[other, default: []].append((kind, one))
  }

  private mutating func addUsers(of service: ClusterService, isNetworkOwner: Bool) {
    let task = service.spec.task
    // A cache belongs with no other data. One that still has a standby stays in the graph until that standby has ended.
    let anonymous = bindings.anonymousVolumes(ofService: service.spec.name).filter {
      $0.owner.map { $0.isCurrent && !task.container.covers($0.target) } == true
        && (!service.spec.isDisposable || $0.standby != nil)
    }
    let hasMounts = !anonymous.isEmpty || !task.container.mounts.isEmpty || !service.previousVolumes.isEmpty
    guard hasMounts || isNetworkOwner || !task.networkOf.isEmpty else { return }
    // Include the slots that a scale-down removed, because a scale-up gives them their anonymous volumes back.
    for slot in Set(service.dataSlots).union(anonymous.compactMap(\.owner?.slot)).sorted() {
      let own = anonymous.filter { $0.owner?.slot == slot }
      var current = own.map { Use(target: $0.owner?.target ?? "", record: $0, writes: true) }
      current += uses(of: task.container.mounts, slot: slot, service)
      guard slot == 0, !current.isEmpty else {
        let previous = slot == 0 ? [] : uses(of: service.previousVolumes, slot: slot, service)
        addUser(service, slot: slot, uses: current, linking: current + previous)
        continue
      }
      for (_, local) in Dictionary(grouping: current, by: { $0.record.nodeID ?? "" }).sorted(by: { $0.key < $1.key }) {
        // Link only written data: a global service reads its own node's copy, so reading does not tie it to a node.
        addUser(service, slot: 0, uses: local, linking: local.filter(\.writes))
      }
    }
  }

  private func uses(of list: [Mount], slot: Int, _ service: ClusterService) -> [Use] {
    list.flatMap { mount in
      bindings.records(of: mount, for: DataSlot(service, slot)).map {
        Use(target: mount.target, record: $0, writes: !mount.readOnly)
      }
    }
  }

  private mutating func addUser(_ service: ClusterService, slot: Int, uses: [Use], linking linked: [Use]) {
    for use in linked where !use.record.isSpread(for: service.spec.name) {
      let isStored = records[use.record.id] != nil
      let data: Vertex = isStored ? .record(use.record.id) : .newVolume(use.record.name.lowercased())
      link(.user(users.count), use.writes ? .writes : .reads, data)
      if use.writes { written.insert(use.record.id) }
    }
    users.append(User(service: service, slot: slot, uses: uses.filter { records[$0.record.id] != nil }))
  }

  /// Links each service that writes to a path with no node yet to the services of the same project that mount an
  /// overlapping path.
  private mutating func linkNewPaths() {
    var unplaced: [(user: Int, path: String, project: String?, kind: Edge)] = []
    for (index, user) in users.enumerated() where user.slot == 1 {
      for mount in user.service.spec.task.container.mounts {
        guard let path = mount.dataPath, !user.uses.contains(where: { $0.target == mount.target }) else { continue }
        unplaced.append((index, path, user.service.spec.project, mount.readOnly ? .reads : .writes))
      }
    }
    for writer in unplaced where writer.kind == .writes {
      for other in unplaced where other.project == writer.project && other.path.overlaps(path: writer.path) {
        link(.user(other.user), other.kind, .newPath(writer.path, project: writer.project))
      }
    }
  }

  /// Links tasks that share a network namespace. A task joins the `networkOf` service's task with the same slot number,
  /// or that service's only task.
  private mutating func linkNetworks() {
    let byName = Dictionary(grouping: users.indices) { users[$0].service.spec.name.lowercased() }
    for (index, user) in users.enumerated() where user.slot > 0 {
      for owner in byName[user.service.spec.task.networkOf.lowercased()] ?? [] {
        guard users[owner].slot == user.slot || users[owner].service.spec.mode.replicas == 1 else { continue }
        link(.user(index), .sharesNetwork, .user(owner))
      }
    }
  }

  private mutating func linkRecords(_ all: [ClusterVolume], services deployed: [ClusterService]) {
    let local = Set(users.flatMap(\.localUses).map(\.record.id))
    let current = all.filter { record in
      let isOnlySpread = record.shared?.spreadUsers.isEmpty == false && !local.contains(record.id)
      return !record.isRetired && !isOnlySpread && (record.shared != nil || !record.options.isShared)
    }
    for directories in Dictionary(grouping: current.filter { $0.hostPath != nil }, by: \.nodeID).values {
      for outer in directories where outer.nodeID != nil {
        for inner in directories where inner.isInside(outer) { link(.record(outer.id), .contains, .record(inner.id)) }
      }
    }
    let names = Set(deployed.map(\.spec.name))
    let stacks = Set(deployed.compactMap(\.spec.stack))
    for record in current where record.hasData {
      let readers = isWritten(record) ? nil : services(using: [record]).map(\.spec.name)
      for user in record.lastUsers where !record.isSpread(for: user.service) {
        let former = Vertex.formerUser(user.service, record.nodeID)
        if readers?.contains(user.service) == false {
          link(former, .writes, .record(record.id))
        } else if !names.contains(user.service), !stacks.contains(user.stack) {
          // This service's stack is down, but will need all of its data on one node when it starts again.
          link(former, .reads, .record(record.id))
        }
      }
    }
  }
}

extension DataGraph {
  init(_ transaction: some ReconcilerTransaction) {
    self.init(services: transaction.services, records: Array(transaction.volumes), nodes: transaction.nodes)
  }
}
