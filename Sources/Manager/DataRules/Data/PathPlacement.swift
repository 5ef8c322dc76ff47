import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Chooses the node of each absolute path that has no entry yet, and leaves existing entries unchanged. Pure. The order
/// of the rules is in docs/design/data.md.
struct PathPlacement {
  let plan: DataPlan

  var survey: DataSurvey { plan.survey }

  func place(_ ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    let services = ids.compactMap(transaction.view.service).filter { $0.spec.mode != .global }
    let users = services.filter { $0.spec.task.container.mounts.contains { $0.dataPath != nil } }
    var findings: [Finding] = []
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
    // Within a priority, replicas that each have their own directory are placed last, so that the first replica lands
    // on the node of the stack's other writers.
    let order = slots.enumerated().map { (priority($1), isAlone($1, in: view) ? 0 : 1, $0) }.sorted { $0 < $1 }
    for (_, _, index) in order { findings += try place(slots[index], among: services, in: &transaction) }
    for service in users { try Self.dropFormerUses(of: service, in: &transaction) }
    // The other services of a stack may read the paths that were just placed.
    let stacks = Set(users.compactMap(\.spec.stack)).sorted()
    let others = stacks.flatMap(view.services(ofStack:)).filter { !$0.deleting && $0.spec.mode != .global }
    for service in (users + others).distinct(by: \.id) {
      findings += try PathReaders(plan: plan).follow(service, in: &transaction)
    }
    return findings.distinct(by: \.self)
  }

  /// Keeps a relative path on its node, as an absolute path, when `service update` removes its node constraint.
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

  /// Removes a writing service from the user lists of directories that it used to only read, or that it used under a
  /// wider key.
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
    let paths = Set(slot.task.writtenPaths).sorted()
    let known = paths.filter { !knownNodes(of: $0, for: slot, in: transaction.view).isEmpty }
    // Place the paths that Warren creates first. A path that is expected on every node says less about where the slot
    // belongs.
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

  /// Whether this is the service's only slot with its own directory: the slots share their paths, or there is only one
  /// slot.
  private func isAlone(_ slot: DataSlot, in view: StoreView) -> Bool {
    slot.sharesPaths || view.service(slot.serviceID)?.dataSlots.count == 1
  }

  /// The node on which the slot gets the path, or nil to leave the choice to the scheduler.
  private func node(
    of path: String, for slot: DataSlot, among services: [ClusterService], _ resolver: MountResolver,
    in transaction: StoreTransaction
  ) throws -> NodeID? {
    let view = transaction.view
    guard let service = view.service(slot.serviceID) else { return nil }
    let home = resolver.slotData(slot).home.node
    let creates = slot.task.createdPaths.contains(path)
    if slot.number > 1, view.commonVolume(of: service) != nil {
      return home ?? resolver.home(of: service, slot: 1).node
    }
    let isUsable = { (node: NodeID) in view.node(node) != nil && isAllowed(node, for: slot, in: view) }
    let isEntryWithData = { (record: ClusterVolume) in
      record.hasData && resolver.bindings.entry(of: record.path, for: slot)?.record.id == record.id
    }
    // The nodes in `tree` and `ofStack` take precedence over the node of the slot's other data. If they differ,
    // `HomeCheck` reports the conflict.
    let overlapping = creates ? resolver.bindings.paths.overlapping(path) : []
    let tree = overlapping.filter(isEntryWithData).compactMap(\.nodeID).filter(isUsable)
    let isOfThisDeploy = { (user: ClusterVolume.User) in
      user.stack == slot.stack || services.contains { $0.spec.name == user.service }
    }
    let ofStack = recordedNodes(of: path, for: slot, in: view) { record in
      let isRelativePathOfProject = record.origin.map { $0.project == slot.project } == true
      return isRelativePathOfProject || record.lastUsers.contains(where: isOfThisDeploy)
    }
    // Find the node of the slot's currently deployed paths. If the path was renamed, the files may have been renamed on
    // that node too.
    let deployed = transaction.base.service(service.id)?.slots.first { $0.number == slot.number }
    let earlier = deployed?.task.createdPaths.compactMap { path in
      deployed.flatMap { resolver.bindings.entry(of: path, for: $0)?.record.nodeID }
    }.first(where: isUsable)
    if slot.number > 1 {
      // Later slots should spread across nodes, so they are placed here only if a directory already exists.
      if let first = tree.first, !tree.contains(home ?? "") { return first }
      return try home ?? earlier ?? ofStack.first ?? evidentNode(of: path, for: slot, in: view)
    }
    let isFirstSlotOfStack = { (user: ClusterVolume.User) in user.stack == slot.stack && user.slot <= 1 }
    let exact = resolver.bindings.paths[path].filter { $0.hasData && $0.lastUsers.contains(where: isFirstSlotOfStack) }
    let shared = ofStack.filter { node in exact.contains { $0.nodeID == node } }
    let related = [shared, tree, ofStack].first { !$0.isEmpty } ?? []
    if let home, related.isEmpty || related.contains(home) { return home }
    if let first = related.first {
      // The choice is ambiguous if several nodes have an overlapping path, or had this same path while the service was
      // global.
      let own = resolver.bindings.paths[path].filter { $0.hasUser(slot.service, slot: 0) }.compactMap(\.nodeID)
      let isNested = resolver.bindings.paths.record(of: path, on: first) == nil && isAlone(slot, in: view)
      try requireOne(of: isNested ? related : own.filter(related.contains), path, for: slot)
      return first
    }
    // A directory on the slot's present node takes precedence over those on other nodes.
    if let earlier, knownNodes(of: path, for: slot, in: view).contains(earlier) { return earlier }
    return try evidentNode(of: path, for: slot, in: view) ?? freeNode(for: path, of: service, resolver, in: view)
  }

  /// Chooses a node for a path that exists nowhere yet: the node of the services that must run with this service, or
  /// else any suitable node.
  private func freeNode(for path: String, of service: ClusterService, _ resolver: MountResolver, in view: StoreView)
    -> NodeID?
  {
    // Build the graph without records, because this deploy has not created all of its entries yet.
    let group = DataGraph(services: view.services, records: [], nodes: []).sameNode(slot: (service.id, 1))
    let companions = [service] + group.users.filter { $0.slot == 1 && $0.service.id != service.id }.map(\.service)
    let homes = companions.compactMap { resolver.home(of: $0, slot: 1).node }
    if let tied = homes.first(where: { isAllowed($0, for: DataSlot(service, 1), in: view) }) { return tied }
    let running = companions.flatMap(view.wantedTasks)
    let owner = running.first { $0.serviceName.lowercased() == service.spec.task.networkOf.lowercased() }
    let preferred = [owner?.nodeID] + companions.map { resolver.anonymousNode(of: $0, slot: 1) }
    let prepared = preferringLocal(survey.nodes(where: path, is: .empty))
    return fittingNode(for: service, with: companions, preferred: preferred.compactMap(\.self) + prepared, in: view)
  }

  private func fittingNode(
    for service: ClusterService, with companions: [ClusterService], preferred: [NodeID], in view: StoreView
  ) -> NodeID? {
    // Admit the nodes on a scratch copy, because a cluster's first deploy turns the network on only after this plan.
    var scratch = StoreTransaction(base: view)
    _ = try? AddressRules.admitNodesToNetwork(in: &scratch)
    func fitting(_ service: ClusterService) -> [NodeID] {
      Scheduler.nodes(fitting: service, beside: view.tasks, nodes: scratch.view.nodes, now: plan.now)
    }
    let own = fitting(service).filter { !plan.abandoned.contains($0) && !view.isAwaited($0) }
    let forAll = companions.filter { $0.id != service.id }.map(fitting).reduce(own) { $0.filter($1.contains) }
    let nodes = forAll.isEmpty ? own : forAll
    // A service that is constrained to one node waits for that node, even if it does not fit now.
    let named = view.nodes.first { $0.isWorker && service.spec.task.placement.names($0.id) }?.id
    return preferred.first(where: nodes.contains) ?? preferringLocal(nodes).first ?? named
  }

  /// The node that already has the path, or nil if none does. Throws if the operator has to choose among several.
  private func evidentNode(of path: String, for slot: DataSlot, in view: StoreView) throws -> NodeID? {
    let known = knownNodes(of: path, for: slot, in: view)
    // Replicas with separate directories take one node each. Otherwise a directory that has a record is preferred.
    guard isAlone(slot, in: view) else { return known.first }
    let filled = known.filter { ![.missing, .empty].contains(survey.state(of: path, on: $0)) }
    let recorded = PathRecords(view.volumes).overlapping(path).compactMap(\.nodeID).filter(filled.contains)
    try requireOne(of: recorded.isEmpty ? filled : known.prefix(1) + recorded, path, for: slot)
    return known.first
  }

  /// Throws if several nodes have the path. A mount that does not create its source is exempt, because every node must
  /// have that path.
  private func requireOne(of nodes: [NodeID], _ path: String, for slot: DataSlot) throws {
    guard slot.task.createdPaths.contains(path), Set(nodes).count > 1 else { return }
    throw PathChoice(path: path, service: slot.service, slot: slot.user.slot, candidates: Set(nodes)).refusal(survey)
  }

  /// The nodes on which any service has had the path, or that have files in it, the most likely first.
  private func knownNodes(of path: String, for slot: DataSlot, in view: StoreView) -> [NodeID] {
    let recorded = recordedNodes(of: path, for: slot, in: view) {
      // A record without users has been released. Such a record is ignored only while its node is lost.
      let isReleased = $0.lastUsers.isEmpty && $0.nodeID.map(view.isLost) == true
      return $0.hasData && path.isWithin($0.path) && $0.nodeID.flatMap(view.node) != nil && !isReleased
    }
    let records = PathRecords(view.volumes)
    let isUsable = usableNodes(for: slot, path, in: view)
    let filled = survey.nodes(where: path, is: .hasContent).filter(isUsable)
    let noted = survey.copies { $0.path == path }.map(\.node).filter(filled.contains)
    // A record of a parent directory ranks last if its node lacks the path itself.
    let likely = recorded.filter {
      survey.state(of: path, on: $0) != .missing || records[path].map(\.nodeID).contains($0)
    }
    return likely + noted + preferringLocal(filled) + recorded
  }

  /// The nodes with a record that overlaps the path, ranked by exact path, then same slot, then latest use. A global
  /// service has the path on every node, so its use is not counted as a use by this slot.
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

  /// Returns a predicate that accepts a node if the slot may use it and no other slot of the service has the path
  /// there.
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

  /// Warns if other nodes have, or may have, data at a path that was just placed or whose node the scheduler will
  /// choose.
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
    return excluded.map(\.leftBehind)
      + others.filter { $0 != record.nodeID && isAllowed($0, for: slot, in: view) }.prefix(5).map { node in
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
