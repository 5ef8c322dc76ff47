import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Chooses a node for each absolute bind-mount path that has none yet. Pure; docs/design/data.md lists the rules.
struct PathPlacement {
  let plan: DataPlan

  var survey: DataSurvey { plan.survey }
  var shared: SharedPaths { SharedPaths(plan: plan) }

  func place(_ ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    let services = ids.compactMap(transaction.view.service).filter { $0.spec.mode != .global }
    let users = services.filter { $0.spec.task.container.mounts.contains { $0.dataPath != nil } }
    var findings: [Finding] = []
    try shared.noteProofs(in: &transaction)
    try shared.spreadWriters(of: ids.compactMap(transaction.view.service), in: &transaction)
    for service in users {
      try keepRelativePaths(of: service, in: &transaction)
      findings += try PathRelease(survey: survey, now: plan.now).leaveExcludedNodes(of: service, in: &transaction)
    }
    for service in services { try placeBindVolumes(of: service, in: &transaction) }
    let view = transaction.view
    let resolver = MountResolver(view, abandoning: plan.abandoned)
    let slots = users.filter { !$0.spec.task.writtenPaths.isEmpty }.flatMap(\.slots)
      .filter { $0.number == 1 || !$0.sharesPaths }
    // Place slots with a predetermined node first, so that the other slots can follow them.
    func priority(_ slot: DataSlot) -> Int {
      if resolver.slotData(slot).home != .anywhere { return 0 }
      return slot.task.writtenPaths.contains { !knownNodes(of: $0, for: slot, in: view).isEmpty } ? 1 : 2
    }
    // At equal priority, place services with a directory per replica last, so that their first replica can join the
    // stack's other writers on their node.
    let order = slots.enumerated().map { (priority($1), isAlone($1, in: view) ? 0 : 1, $0) }.sorted { $0 < $1 }
    for (_, _, index) in order { findings += try place(slots[index], among: services, in: &transaction) }
    for service in users { try Self.dropFormerUses(of: service, in: &transaction) }
    // The other services of a stack may read the paths that were just placed.
    let stacks = Set(users.compactMap(\.spec.stack)).sorted()
    let others = stacks.flatMap(view.services(ofStack:)).filter { !$0.deleting && $0.spec.mode != .global }
    try shared.spreadReaders(of: (services + others).distinct(by: \.id), in: &transaction)
    for service in (users + others).distinct(by: \.id) {
      findings += try PathReaders(plan: plan).follow(service, in: &transaction)
    }
    try shared.noteProofs(in: &transaction)
    return findings.distinct(by: \.self)
  }

  /// When `service update` removes a relative path's node constraint, records it as an absolute path on the same node.
  private func keepRelativePaths(of service: ClusterService, in transaction: inout StoreTransaction) throws {
    guard let old = transaction.base.service(service.id)?.spec.task, old.placement != service.spec.task.placement else {
      return
    }
    for slot in service.slots {
      for path in Set(old.writtenPaths).intersection(slot.task.writtenPaths).sorted() {
        let bindings = DataBindings(transaction.view)
        guard bindings.entry(of: path, for: slot) == nil,
          let node = bindings.paths.relativeRoot(of: path, in: old)?.nodeID
        else { continue }
        try bind(bindings.firstKey(of: path, for: slot), to: node, for: slot, in: &transaction)
      }
    }
  }

  /// For each path that the service writes to, removes the service from the path's records on other nodes. Those
  /// records date from when the service only read the path, or shared the stack's directory.
  static func dropFormerUses(of service: ClusterService, in transaction: inout StoreTransaction) throws {
    let bindings = DataBindings(transaction.view)
    for path in Set(service.spec.task.writtenPaths) {
      let nodes = Set(service.slots.compactMap { bindings.entry(of: path, for: $0)?.record.nodeID })
      for var record in bindings.paths[path] where !nodes.isEmpty && !nodes.contains(record.nodeID ?? "") {
        for slot in 0...1 { record.removeUser(service.spec.name, slot: slot) }
        try transaction.put(record)
      }
    }
  }

  private func place(
    _ slot: DataSlot, among services: [ClusterService], in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    var findings: [Finding] = []
    let records = DataBindings(transaction.view).paths
    let paths = Set(slot.task.writtenPaths).filter { records.spreadRecord(of: $0, for: slot.service) == nil }.sorted()
    let known = paths.filter { !knownNodes(of: $0, for: slot, in: transaction.view).isEmpty }
    // Start with the paths that Warren creates if they are missing. The other paths must exist on every node, so they
    // say less about which node the slot belongs on.
    for path in (known.filter(slot.task.createdPaths.contains) + known + paths).distinct(by: \.self) {
      let resolver = MountResolver(transaction.view, abandoning: plan.abandoned)
      if let entry = resolver.bindings.entry(of: path, for: slot)?.record, let node = entry.nodeID {
        let record = entry.path == path ? entry : transaction.view.pathRecord(path, on: node)
        try transaction.put(survey.using(record, by: slot.user))
        continue
      }
      let key = resolver.bindings.firstKey(of: path, for: slot)
      let node = try node(of: path, for: slot, among: services, resolver, in: transaction)
      let record = try node.map { try bind(key, to: $0, for: slot, in: &transaction) }
      findings += unusedData(in: path, besides: record, of: slot, in: transaction)
    }
    return findings
  }

  @discardableResult
  private func bind(
    _ key: DataKey, to node: NodeID, for slot: DataSlot, in transaction: inout StoreTransaction
  ) throws -> ClusterVolume {
    let record = survey.using(transaction.view.pathRecord(key.name, on: node), by: slot.user)
    try Rebinding(because: .placement, now: plan.now).rebind([key], to: record, in: &transaction)
    return record
  }

  /// Whether the service needs only one directory per path: it has a single slot, or all its slots share their paths.
  private func isAlone(_ slot: DataSlot, in view: StoreView) -> Bool {
    slot.sharesPaths || view.service(slot.serviceID)?.dataSlots.count == 1
  }

  /// Chooses the node for the slot's `path`. Returns nil to leave the choice to the scheduler.
  private func node(
    of path: String, for slot: DataSlot, among services: [ClusterService], _ resolver: MountResolver,
    in transaction: StoreTransaction
  ) throws -> NodeID? {
    let view = transaction.view
    guard let service = view.service(slot.serviceID) else { return nil }
    let home = resolver.slotData(slot).home.node
    let creates = slot.task.createdPaths.contains(path)
    // The writers of a shared path stay together, also those of different stacks.
    let sharedRecord = resolver.bindings.paths[path].first { $0.shared != nil }
    if home == nil, let record = sharedRecord, let node = record.nodeID,
      record.shared?.mounts.keys.contains(where: { isAllowed($0, for: slot, in: view) }) == true,
      isAllowed(node, for: slot, in: view) || record.hasUser(slot.service) || isLeaving(record, for: slot, in: view)
    {
      return node
    }
    if slot.number > 1, view.commonVolume(of: service) != nil {
      return home ?? resolver.home(of: service, slot: 1).node
    }
    let isUsable = { (node: NodeID) in view.node(node) != nil && isAllowed(node, for: slot, in: view) }
    let isEntryWithData = { (record: ClusterVolume) in
      record.hasData && resolver.bindings.entry(of: record.path, for: slot)?.record.id == record.id
    }
    // A node where the stack already has this path or an overlapping one (`tree`, `ofStack`) wins over the node of the
    // slot's other data. If the two nodes differ, `HomeCheck` reports the conflict.
    let overlapping = creates ? resolver.bindings.paths.overlapping(path) : []
    let tree = overlapping.filter(isEntryWithData).compactMap(\.nodeID).filter(isUsable)
    let isOfThisDeploy = { (user: ClusterVolume.User) in
      user.stack == slot.stack || services.contains { $0.spec.name == user.service }
    }
    let ofStack = recordedNodes(of: path, for: slot, in: view) { record in
      let isRelativePathOfProject = record.origin.map { $0.project == slot.project } == true
      return isRelativePathOfProject || record.lastUsers.contains(where: isOfThisDeploy)
    }
    // Find the node of the slot's current paths. If the user renamed a path, the renamed directory may be on that node.
    let deployed = transaction.base.service(service.id)?.slots.first { $0.number == slot.number }
    let earlier = deployed?.task.createdPaths.compactMap { path in
      deployed.flatMap { resolver.bindings.entry(of: path, for: $0)?.record.nodeID }
    }.first(where: isUsable)
    if slot.number > 1 {
      // Replicas after the first should spread out, so choose a node only if related data already exists there.
      if let first = tree.first, !tree.contains(home ?? "") { return first }
      return try home ?? earlier ?? ofStack.first ?? evidentNode(of: path, for: slot, in: view)
    }
    let isFirstSlotOfStack = { (user: ClusterVolume.User) in user.stack == slot.stack && user.slot <= 1 }
    let exact = resolver.bindings.paths[path].filter { $0.hasData && $0.lastUsers.contains(where: isFirstSlotOfStack) }
    let shared = ofStack.filter { node in exact.contains { $0.nodeID == node } }
    let related = [shared, tree, ofStack].first { !$0.isEmpty } ?? []
    if let home, related.isEmpty || related.contains(home) { return home }
    if let first = related.first {
      // Ask the operator if several nodes have an overlapping path, or have this path from when the service was global.
      let own = resolver.bindings.paths[path].filter { $0.hasUser(slot.service, slot: 0) }.compactMap(\.nodeID)
      let isNested = resolver.bindings.paths.record(of: path, on: first) == nil && isAlone(slot, in: view)
      try requireOne(of: isNested ? related : own.filter(related.contains), path, for: slot)
      return first
    }
    // A directory on the slot's present node takes precedence over those on other nodes.
    if let earlier, knownNodes(of: path, for: slot, in: view).contains(earlier) { return earlier }
    if let node = sharedNode(for: path, of: service, holders: knownNodes(of: path, for: slot, in: view), resolver) {
      return node
    }
    return try evidentNode(of: path, for: slot, in: view) ?? freeNode(for: path, of: service, resolver, in: view)
  }

  /// Whether a shared record is about to follow another writer that has the same constraints as the slot.
  private func isLeaving(_ record: ClusterVolume, for slot: DataSlot, in view: StoreView) -> Bool {
    record.lastUsers.compactMap { view.service(named: $0.service)?.spec }.contains {
      $0.task.writtenPaths.contains(record.path) && !record.isSpread(for: $0.name)
        && $0.task.placement.constraints == slot.task.placement.constraints
    }
  }

  /// Chooses among the nodes that have the path on one network mount. Nil if other nodes may have its data.
  func sharedNode(for path: String, of service: ClusterService, holders: [NodeID], _ resolver: MountResolver) -> NodeID?
  {
    let view = resolver.view
    guard var nodes = shared.nodes(sharing: path, with: holders) else { return nil }
    for other in service.spec.task.container.mounts.compactMap(\.dataPath) {
      let common = nodes.intersection(shared.nodes(sharing: other, with: []) ?? nodes)
      if !common.isEmpty { nodes = common }
    }
    // A parent or child that is in use already may be a part of the same database.
    let nested = resolver.bindings.paths.overlapping(path).filter {
      !view.tasks(using: [$0]).isEmpty && $0.keys?.isEmpty == false
    }
    let allowed = nodes.filter { service.spec.allows($0, in: view) && !plan.abandoned.contains($0) }
    // As for a new volume: nothing could fail over from the standby's node, or from a manager that the quorum needs.
    let writers = view.services.filter { $0.id == service.id || $0.spec.task.writtenPaths.contains(path) }.map(\.spec)
    let policies = writers.flatMap { Array($0.standbys.values) + [$0.defaultStandby].compactMap(\.self) }
    let avoided = Set(policies.compactMap(\.node))
      .union(policies.contains(where: \.failover.hasFence) ? view.nodes.vitalManagers : [])
    let byLoad = allowed.map { (avoided.contains($0) ? 1 : 0, view.expectedLoad(on: $0), $0) }
      .sorted { $0 < $1 }.map(\.2)
    let preferred = nested.compactMap(\.nodeID).filter(allowed.contains) + byLoad
    let chosen = freeNode(for: path, of: service, resolver, preferring: preferred, in: view)
    return chosen.flatMap { allowed.contains($0) ? $0 : nil } ?? preferred.first
  }

  /// Chooses a node for a new path: the node of any services that must run beside this one, or else any suitable node.
  private func freeNode(
    for path: String, of service: ClusterService, _ resolver: MountResolver, preferring nodes: [NodeID] = [],
    in view: StoreView
  ) -> NodeID? {
    // Leave the data records out of the graph, because this deploy has not created all of them yet.
    let group = DataGraph(services: view.services, records: [], nodes: []).sameNode(slot: (service.id, 1))
    let companions = [service] + group.users.filter { $0.slot == 1 && $0.service.id != service.id }.map(\.service)
    let homes = companions.compactMap { resolver.home(of: $0, slot: 1).node }
    if let tied = homes.first(where: { isAllowed($0, for: DataSlot(service, 1), in: view) }) { return tied }
    let running = companions.flatMap(view.wantedTasks)
    let owner = running.first { $0.serviceName.lowercased() == service.spec.task.networkOf.lowercased() }
    let preferred = [owner?.nodeID] + companions.map { resolver.anonymousNode(of: $0, slot: 1) }
    let prepared = nodes + preferringLocal(survey.nodes(where: path, is: .empty))
    return fittingNode(for: service, with: companions, preferred: preferred.compactMap(\.self) + prepared, in: view)
  }

  private func fittingNode(
    for service: ClusterService, with companions: [ClusterService], preferred: [NodeID], in view: StoreView
  ) -> NodeID? {
    // A cluster's first deploy enables the network only after this plan, so simulate that in a scratch transaction.
    var scratch = StoreTransaction(base: view)
    _ = try? AddressRules.admitNodesToNetwork(in: &scratch)
    func fitting(_ service: ClusterService) -> [NodeID] {
      Scheduler.nodes(fitting: service, beside: view.tasks, nodes: scratch.view.nodes, now: plan.now)
    }
    let own = fitting(service).filter { !plan.abandoned.contains($0) && !view.isAwaited($0) }
    let forAll = companions.filter { $0.id != service.id }.map(fitting).reduce(own) { $0.filter($1.contains) }
    let nodes = forAll.isEmpty ? own : forAll
    // If a constraint names a node, fall back to that node even if the service does not fit there now.
    let named = view.nodes.first { $0.isWorker && service.spec.task.placement.names($0.id) }?.id
    return preferred.first(where: nodes.contains) ?? preferringLocal(nodes).first ?? named
  }

  /// The node that already has the path, or nil if none does. Throws if the operator has to choose among several.
  private func evidentNode(of path: String, for slot: DataSlot, in view: StoreView) throws -> NodeID? {
    let known = knownNodes(of: path, for: slot, in: view)
    // If each replica has its own directory, any known node will do. Otherwise the node must be unambiguous.
    guard isAlone(slot, in: view) else { return known.first }
    let filled = known.filter { ![.missing, .empty].contains(survey.state(of: path, on: $0)) }
    let recorded = PathRecords(view.volumes).overlapping(path).compactMap(\.nodeID).filter(filled.contains)
    try requireOne(of: recorded.isEmpty ? filled : known.prefix(1) + recorded, path, for: slot)
    return known.first
  }

  /// Throws if several nodes have the path, unless the mount requires an existing source, which every node must have.
  private func requireOne(of nodes: [NodeID], _ path: String, for slot: DataSlot) throws {
    guard slot.task.createdPaths.contains(path), Set(nodes).count > 1, shared.nodes(sharing: path, with: nodes) == nil
    else { return }
    throw PathChoice(path: path, service: slot.service, slot: slot.user.slot, candidates: Set(nodes)).refusal(survey)
  }

  /// The nodes that may hold the path's data, according to the records or the nodes' reports, most likely first.
  private func knownNodes(of path: String, for slot: DataSlot, in view: StoreView) -> [NodeID] {
    let recorded = recordedNodes(of: path, for: slot, in: view) {
      // A record without users was released by the operator. Ignore it if its node is lost.
      let isReleased = $0.lastUsers.isEmpty && $0.nodeID.map(view.isLost) == true
      return $0.hasData && path.isWithin($0.path) && $0.nodeID.flatMap(view.node) != nil && !isReleased
    }
    let records = PathRecords(view.volumes)
    let isUsable = usableNodes(for: slot, path, in: view)
    let filled = survey.nodes(where: path, is: .hasContent).filter(isUsable)
    let noted = survey.copies { $0.path == path }.map(\.node).filter(filled.contains)
    // Rank a node last if it only has a record of a parent directory, and the path itself is missing there.
    let likely = recorded.filter {
      survey.state(of: path, on: $0) != .missing || records[path].map(\.nodeID).contains($0)
    }
    return likely + noted + preferringLocal(filled) + recorded
  }

  /// The nodes that have a record overlapping `path`. Exact matches come first, then records that this slot used, then
  /// the most recently used. Use by a global service does not count, because such a service has the path on every node.
  private func recordedNodes(
    of path: String, for slot: DataSlot, in view: StoreView, where counts: (ClusterVolume) -> Bool
  ) -> [NodeID] {
    func rank(_ record: ClusterVolume) -> (Int, Int, Timestamp, NodeID) {
      let users = record.lastUsers.filter {
        $0.stack == slot.stack ?? "" && view.service(named: $0.service)?.spec.mode != .global
      }
      let isOfSlot = users.contains { $0.slot == slot.number || $0.slot == 0 && slot.number == 1 }
      return (record.path == path ? 1 : 0, isOfSlot ? 1 : 0, record.usedAt ?? .epoch, record.nodeID ?? "")
    }
    let records = PathRecords(view.volumes).overlapping(path).filter(counts).sorted { rank($0) > rank($1) }
    return records.compactMap(\.nodeID).filter(usableNodes(for: slot, path, in: view))
  }

  /// Returns a filter for nodes that the slot may run on and where no other slot of the service already uses `path`.
  private func usableNodes(for slot: DataSlot, _ path: String, in view: StoreView) -> (NodeID) -> Bool {
    let scope = slot.service.lowercased()
    let first = slot.stack.flatMap { slot.number > 1 ? DataKey.path(path, ofStack: $0) : nil }
    let taken = PathRecords(view.volumes)[path].filter { record in
      record.allKeys.contains { $0.kind == .slotPath && $0.scope == scope || $0 == first && record.hasUser(scope) }
    }.map(\.nodeID)
    return { isAllowed($0, for: slot, in: view) && !taken.contains($0) }
  }

  private func isAllowed(_ node: NodeID, for slot: DataSlot, in view: StoreView) -> Bool {
    slot.task.placement.allows(node, view.node(node)) && !plan.abandoned.contains(node)
  }

  /// Warns if data at `path` may exist on nodes other than the node that was just chosen, or that the scheduler picks.
  private func unusedData(
    in path: String, besides record: ClusterVolume?, of slot: DataSlot, in transaction: StoreTransaction
  ) -> [Finding] {
    let view = transaction.view
    let excluded = PathRecords(view.volumes).overlapping(path).filter { other in
      let isOwn = other.hasUser(slot.service) || other.lastUsers.contains { $0.stack == slot.stack }
      return isOwn && other.hasData && !isAllowed(other.nodeID ?? "", for: slot, in: view)
    }
    var others = slot.number == 1 && record?.hasData == false ? survey.silent.sorted() : []
    if isAlone(slot, in: view), record?.bindings == 0 { others += survey.nodes(where: path, is: .hasContent) }
    guard let record else { return excluded.map(\.leftBehind) }
    let same = shared.nodes(sharing: path, withNode: record.nodeID, in: view)
    // A node that is away most likely has the same mount.
    if same.count > 1 { others.removeAll(where: survey.silent.contains) }
    return excluded.filter { !same.contains($0.nodeID ?? "") }.map(\.leftBehind)
      + others.filter { $0 != record.nodeID && !same.contains($0) && isAllowed($0, for: slot, in: view) }.prefix(5).map
    {
      node in
      let state = survey.silent.contains(node) ? "could not be asked for that path" : "has files in that path too"
      let text =
        "\(slot.service) gets \(record.placeText), but node \(node) \(state); "
        + "if the data is there, run: warren volume release \(record.id)"
      return ClusterVolume(id: "", path: path, on: node).finding(.dataLeftBehind, text)
    }
  }

  func preferringLocal(_ nodes: [NodeID]) -> [NodeID] {
    nodes.filter { $0 == plan.localNode } + nodes.filter { $0 != plan.localNode }
  }
}
