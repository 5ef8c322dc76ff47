import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Chooses the nodes of the paths that services mount, and stores that as claims in the paths' records. Pure.
/// The order of the rules is in docs/design/data.md.
struct PathPlacement {
  /// Slots of a service that are on one node.
  private struct Claimant {
    let service: ClusterService
    /// 0 for all of them.
    let slot: Int

    var spec: ServiceSpec { service.spec }
    var firstSlot: Int { max(slot, 1) }
    /// No other slot of its service has a directory of its own.
    var isAlone: Bool { slot == 0 || service.dataSlots.count == 1 }

    func createsSource(_ path: String) -> Bool {
      spec.task.container.mounts.contains { $0.dataPath == path && $0.createsSource }
    }
  }

  let plan: DataPlan

  var survey: DataSurvey { plan.survey }

  func claimPaths(of ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    let services = ids.compactMap(transaction.view.service).filter { $0.spec.mode != .global }
    var findings: [Finding] = []
    for service in services { findings += try followRemovedNodes(of: service, in: &transaction) }
    for service in services { findings += try placeBindVolumes(of: service, in: &transaction) }
    let users = services.filter { $0.spec.task.container.mounts.contains { $0.dataPath != nil } }
    for service in users { findings += try reviewClaims(of: service, in: &transaction) }
    let view = transaction.view
    let resolver = MountResolver(view)
    // Those whose node is given go first, so that the others can follow them.
    func freedom(_ claimant: Claimant) -> Int {
      if resolver.home(of: claimant.service, slot: claimant.firstSlot) != .anywhere { return 0 }
      return claimant.spec.task.writtenPaths.contains { !knownNodes(of: $0, for: claimant, in: view).isEmpty } ? 1 : 2
    }
    let claimants = users.filter { !$0.spec.task.writtenPaths.isEmpty }.flatMap(Self.claimants)
    // Replicas that spread come after their equals, so that the first of them joins the stack's other writers.
    let order = claimants.enumerated().map { (freedom($1), $1.isAlone ? 0 : 1, $0) }.sorted { $0 < $1 }
    for (_, _, index) in order {
      findings += try claimWrittenPaths(claimants[index], among: services, in: &transaction)
    }
    let stacks = Set(users.compactMap(\.spec.stack))
    // The other services of a stack may read what these write.
    let others = stacks.sorted().flatMap(view.services(ofStack:)).filter { !$0.deleting && $0.spec.mode != .global }
    for service in (users + others).distinct(by: \.id) {
      findings += try PathReaders(plan: plan).claimPaths(of: service, in: &transaction)
    }
    return findings.distinct(by: \.self)
  }

  private static func claimants(of service: ClusterService) -> [Claimant] {
    if service.spec.sharesPaths { return [Claimant(service: service, slot: 0)] }
    return (1...max(service.spec.mode.replicas ?? 1, 1)).map { Claimant(service: service, slot: $0) }
  }

  /// Follows a machine that has another name now, and forgets the paths of a removed node that never had data.
  func followRemovedNodes(of service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    let spec = service.spec
    let records = PathRecords(transaction.view.volumes)
    let paths = spec.task.container.mounts.compactMap(\.dataPath).flatMap(records.overlapping)
    let devices = spec.task.namedVolumes.compactMap { transaction.view.volume(named: $0.source) }
    var findings: [Finding] = []
    for id in (paths + devices.filter { $0.hostPath != nil }).map(\.id) {
      let view = transaction.view
      guard var record = view.volume(id), let node = record.nodeID, view.node(node) == nil else { continue }
      if let new = survey.successor(of: record, in: transaction) {
        findings.append(try PathClaims.relocate(record, to: new, now: plan.now, in: &transaction))
      } else if !record.hasData, record.origin == nil {
        // It is part of a tree that has data, and waits with that.
        if record.isPath, view.volumes.contains(where: { $0.hasData && $0.overlaps(record) }) { continue }
        try PathClaims.unpinUsers(ofEmpty: record, from: node, in: &transaction)
        record.nodeID = nil
        if record.isPath { try transaction.remove(record) } else { try transaction.put(record) }
      }
    }
    return findings
  }

  /// Drops the claims that the service can no longer use.
  private func reviewClaims(of service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    var findings: [Finding] = []
    let name = service.spec.name
    let paths = Set(service.spec.task.container.mounts.compactMap(\.dataPath))
    let isSpread = !service.spec.sharesPaths
    let records = PathRecords(transaction.view.volumes)
    let claimed = paths.sorted().flatMap { records[$0] }.filter { $0.hasUser(name) }
    // A constraint that is mistyped in a running service must not start it empty.
    let pins = transaction.view.service(service.id)?.pins ?? [:]
    // But to copy the files and change the constraint is how a path is moved. A recorded path is not such a copy.
    let uncopied = claimed.filter { record in
      let isUsable = usableNodes(for: Claimant(service: service, slot: 0), record.path, in: transaction.view)
      let recorded = records.overlapping(record.path).compactMap(\.nodeID)
      let filled = survey.nodes(where: record.path, is: .hasContent).filter(isUsable)
      return record.hasData && (filled.isEmpty || filled.contains(where: recorded.contains))
    }
    let held = Set(uncopied.compactMap(\.nodeID)).intersection(
      pins.values + PathClaims.nodes(ofStranded: claimed, of: service.id, in: transaction)
        + survey.nodes(withForgottenUseOf: claimed, by: service, in: transaction))
    for var record in claimed {
      let view = transaction.view
      guard let node = record.nodeID else { continue }
      if !service.spec.allows(node, in: view) {
        // The claim of a slot that is scaled away is reviewed by the command that adds the slot again.
        let isInUse = (0...service.dataSlots.upperBound).contains { record.hasUser(name, slot: $0) }
        if held.contains(node) || record.hold == .lost || !isInUse { continue }
        if record.hasData, service.spec.task.writtenPaths.contains(record.path) {
          findings.append(record.leftBehind(by: name))
        }
        record.removeUser(name)
        PathClaims.dropDormantUsers(of: &record, leftBy: service.spec, in: view)
        try PathClaims.unpin([name], from: node, in: &transaction)
      } else if !record.hasData, record.origin == nil, survey.state(of: record.path, on: node) == .missing,
        records[record.path].contains(where: \.hasData) || !survey.nodes(thatHaveUsed: record.path, in: view).isEmpty
      {
        // No task has used this claim, and the path has had data on another node since. One that stays is about to.
        let isPlaced = view.tasks(using: [record]).contains {
          $0.isMeantToRun && $0.serviceID == service.id && $0.revision == service.revision
        }
        if !isPlaced { record.removeUser(name) }
      } else if isSpread, record.hasUser(name, slot: 0), service.spec.task.writtenPaths.contains(record.path) {
        record.removeUser(name, slot: 0)
        record.addUser(ClusterVolume.User(service.spec, slot: 1))
      }
      try transaction.put(record)
    }
    // A pin for the paths of an earlier template would keep the service from the only nodes that it may use.
    let stale = Set(pins.values).subtracting(claimed.compactMap(\.nodeID))
    for node in stale where !service.spec.allows(node, in: transaction.view) {
      try PathClaims.unpin([name], from: node, in: &transaction)
    }
    return findings
  }

  private func claimWrittenPaths(
    _ claimant: Claimant, among services: [ClusterService], in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let spec = claimant.spec
    var findings: [Finding] = []
    let known = Set(spec.task.writtenPaths.filter { !knownNodes(of: $0, for: claimant, in: transaction.view).isEmpty })
    for path in Set(spec.task.writtenPaths).sorted(by: {
      (known.contains($0) ? 0 : 1, $0) < (known.contains($1) ? 0 : 1, $1)
    }) {
      let view = transaction.view
      let own = PathRecords(view.volumes).claims(of: spec.name, slot: claimant.firstSlot, on: path)
      // A global service of that name has had one on each node.
      try requireOne(of: own.compactMap(\.nodeID), path, for: claimant)
      guard let node = try own.first?.nodeID ?? node(of: path, for: claimant, among: services, in: transaction) else {
        findings += unusedData(in: path, besides: nil, of: claimant, in: transaction)
        continue
      }
      let record = try PathClaims.claim(
        path, on: node, for: ClusterVolume.User(spec, slot: claimant.slot), survey, in: &transaction)
      for var other in own.dropFirst() {
        other.removeUser(spec.name, slot: 0)
        try transaction.put(other)
      }
      if own.count != 1 || mayHaveForgottenData(in: path, claimant, in: transaction) {
        findings += unusedData(in: path, besides: record, of: claimant, in: transaction)
      }
      if own.isEmpty, claimant.slot <= 1 { try PathClaims.leaveExcluded(path, for: spec, in: &transaction) }
    }
    return findings
  }

  /// Whether the change gives the path to a slot that may have had it elsewhere after the restored backup.
  private func mayHaveForgottenData(in path: String, _ claimant: Claimant, in transaction: StoreTransaction) -> Bool {
    let old = transaction.base.service(claimant.service.id)
    let slots = old.map { $0.spec.task.writtenPaths.contains(path) ? $0.dataSlots.count : 0 } ?? 0
    return claimant.service.dataSlots.count > slots
      && !survey.nodes(thatUsedAfterBackup: path, in: transaction.view).isEmpty
  }

  /// Its data on nodes that it may not use.
  private func excludedData(in path: String, of spec: ServiceSpec, in transaction: StoreTransaction) -> [Finding] {
    let view = transaction.view
    // A record forgets a user that a constraint has taken elsewhere, but the service's templates remember the path.
    let templates = transaction.base.service(named: spec.name)?.revisions.map(\.task) ?? []
    let hasWritten = templates.contains { $0.writtenPaths.contains(path) }
    // The claims that this deploy has dropped are still in the base.
    let records = [transaction.base, view].flatMap { PathRecords($0.volumes).overlapping(path) }.filter { record in
      let isOwn = record.hasUser(spec.name) || record.lastUsers.contains { $0.stack == spec.stack }
      return record.hasData && (isOwn || hasWritten && record.path == path)
    }
    let excluded = records.filter {
      $0.nodeID.map { !spec.allows($0, in: view) || plan.abandoned.contains($0) } == true
    }
    return excluded.map { $0.leftBehind(by: spec.name) }
  }

  /// - Returns: nil leaves it to the scheduler.
  private func node(
    of path: String, for claimant: Claimant, among services: [ClusterService], in transaction: StoreTransaction
  ) throws -> NodeID? {
    let view = transaction.view
    let resolver = MountResolver(view)
    var service = view.service(claimant.service.id) ?? claimant.service
    let pin = service.pins[claimant.firstSlot]
    if !service.spec.task.pin { service.pins = [:] }
    let home = resolver.home(of: service, slot: claimant.firstSlot).node
    let ofStack = recordedNodes(of: path, for: claimant, in: view) { record in
      if let origin = record.origin, origin.project == service.spec.project { return true }
      return record.lastUsers.contains { user in
        user.stack == service.spec.stack || services.contains { $0.spec.name == user.service }
      }
    }
    if claimant.slot > 1, view.commonVolume(of: service) != nil {
      return home ?? resolver.home(of: service, slot: 1).node
    }
    if claimant.slot > 1, claimant.createsSource(path) {
      let own = recordedNodes(of: path, for: claimant, in: view) {
        $0.hasData && $0.hasUser(service.spec.name, slot: claimant.slot)
      }
      // If its other data is elsewhere, this makes the conflict show.
      if let home, let first = own.first, !own.contains(home) { return first }
      let tree = PathClaims.node(ofTreeAround: path, for: service.spec, slot: claimant.slot, in: view)
      if home == nil, own.isEmpty, let tree, !plan.abandoned.contains(tree) { return tree }
    }
    // Further slots were asked to spread, so they only take what a slot has had.
    if claimant.slot > 1 { return try home ?? pin ?? ofStack.first ?? evidentNode(of: path, for: claimant, in: view) }
    // A record loses a writer that has only read it since, but the service's templates remember the path.
    let templates = transaction.base.service(service.id)?.revisions.map(\.task) ?? []
    let hasWritten = claimant.createsSource(path) && templates.contains { $0.writtenPaths.contains(path) }
    // The directory of a further replica is not the one that the stack shares.
    let shared = recordedNodes(of: path, for: claimant, in: view) { record in
      let isOfStack = record.lastUsers.contains { $0.stack == service.spec.stack && $0.slot <= 1 }
      return record.path == path && record.hasData && (isOfStack || hasWritten && record.lastUsers.isEmpty)
    }
    if let first = shared.first, home.map({ !shared.contains($0) }) ?? ofStack.isEmpty { return first }
    if let home, ofStack.isEmpty || ofStack.contains(home) { return home }
    if let first = ofStack.first {
      // Paths above or below it on several nodes do not say which of those it belongs to.
      let isOwnPath = PathRecords(view.volumes)[path].contains { $0.nodeID == first }
      if !isOwnPath, claimant.isAlone { try requireOne(of: ofStack, path, for: claimant) }
      return first
    }
    if let pin, knownNodes(of: path, for: claimant, in: view).contains(pin) { return pin }
    // A path that is expected on every node is no reason to leave an anonymous volume.
    if !claimant.createsSource(path), let node = resolver.anonymousNode(of: service, slot: 1),
      knownNodes(of: path, for: claimant, in: view).contains(node)
    {
      return node
    }
    if let node = try evidentNode(of: path, for: claimant, in: view) { return node }
    // Without records, because the claims of this deploy are not all made yet.
    let group = DataGraph(services: view.services, records: [], nodes: []).sameNode(slot: (service.id, 1))
    let companions = [service] + group.users.filter { $0.slot == 1 && $0.service.id != service.id }.map(\.service)
    if let tied = companions.lazy.compactMap({ resolver.home(of: $0, slot: 1).node }).first(where: {
      service.spec.allows($0, in: view) && !plan.abandoned.contains($0)
    }) {
      return tied
    }
    let running = companions.flatMap(view.wantedTasks)
    let owner = running.first { $0.serviceName.lowercased() == service.spec.task.networkOf.lowercased() }
    let liked = [owner?.nodeID] + companions.map { resolver.anonymousNode(of: $0, slot: 1) }
    let prepared = preferringLocal(survey.nodes(where: path, is: .empty))
    return fittingNode(for: service, with: companions, liked: liked.compactMap(\.self) + prepared, in: view)
  }

  private func fittingNode(
    for service: ClusterService, with companions: [ClusterService], liked: [NodeID], in view: StoreView
  ) -> NodeID? {
    // The first deploy of a cluster turns its network on only afterwards.
    var scratch = StoreTransaction(base: view)
    _ = try? AddressRules.admitNodesToNetwork(in: &scratch)
    func fitting(_ service: ClusterService) -> [NodeID] {
      Scheduler.nodes(fitting: service, beside: view.tasks, nodes: scratch.view.nodes, now: plan.now)
    }
    let own = fitting(service).filter { !plan.abandoned.contains($0) }
    let forAll = companions.filter { $0.id != service.id }.map(fitting).reduce(own) { $0.filter($1.contains) }
    let nodes = forAll.isEmpty ? own : forAll
    // A service that may run on one node only waits for that, whatever it is pinned to from an earlier template.
    let allowed = view.nodes.filter { $0.isWorker && service.spec.allows($0.id, in: view) }.map(\.id)
    let isBound =
      allowed.count == 1
      && service.spec.task.placement.constraints.contains(RelativePaths.constraint + allowed[0].rawValue)
    return liked.first(where: nodes.contains) ?? preferringLocal(nodes).first ?? (isBound ? allowed.first : nil)
  }

  /// - Returns: nil when no node has the path.
  private func evidentNode(of path: String, for claimant: Claimant, in view: StoreView) throws -> NodeID? {
    let known = knownNodes(of: path, for: claimant, in: view)
    let filled = known.filter { ![.missing, .empty].contains(survey.state(of: path, on: $0)) }
    if view.cluster?.restoration != nil {
      let isUsable = usableNodes(for: claimant, path, in: view)
      let unasked = unaskedNodes(in: view).filter(isUsable)
      // Nor does it say which of the remaining replicas had a directory.
      let isOpen = known.isEmpty ? !unasked.isEmpty : (1..<claimant.service.dataSlots.count).contains(claimant.slot)
      let answering = isOpen ? survey.nodes.keys.filter(isUsable) : known.prefix(1) + filled
      // Replicas may have shared a directory, so another slot's is a possible answer too.
      let taken = PathRecords(view.volumes)[path].filter { $0.hasUser(claimant.spec.name) }.compactMap(\.nodeID)
      let isChoice = Set(answering + unasked).count > 1
      try requireOne(of: answering + unasked + (isChoice ? taken : []), path, for: claimant)
    } else if claimant.isAlone {
      // Replicas that spread take one each. Among the others, a directory in the cluster's use goes before the rest.
      let recorded = PathRecords(view.volumes).overlapping(path).compactMap(\.nodeID).filter(filled.contains)
      try requireOne(of: recorded.isEmpty ? filled : known.prefix(1) + recorded, path, for: claimant)
    }
    return known.first
  }

  /// A restored store does not know all data, so a node that does not answer may have any path.
  func unaskedNodes(in view: StoreView) -> Set<NodeID> { view.cluster?.restoration == nil ? [] : survey.silent }

  /// A mount that does not create its source is expected on every node, so any of them will do for that.
  private func requireOne(of nodes: [NodeID], _ path: String, for claimant: Claimant) throws {
    guard claimant.createsSource(path), Set(nodes).count > 1 else { return }
    throw PathChoice(path: path, service: claimant.spec.name, slot: claimant.slot, candidates: Set(nodes)).refusal(
      survey)
  }

  /// Where any service has had the path, or a node has content in it.
  private func knownNodes(of path: String, for claimant: Claimant, in view: StoreView) -> [NodeID] {
    let recorded = recordedNodes(of: path, for: claimant, in: view) {
      // Without users it was released, which counts while its node is lost.
      let isReleased = $0.lastUsers.isEmpty && $0.nodeID.map(view.isLost) == true
      return $0.hasData && path.isWithin($0.path) && $0.nodeID.flatMap(view.node) != nil && !isReleased
    }
    let records = PathRecords(view.volumes)
    let isUsable = usableNodes(for: claimant, path, in: view)
    let filled = survey.nodes(where: path, is: .hasContent).filter(isUsable)
    let noted = survey.copies { $0.path == path }.map(\.node).filter(filled.contains)
    // A record of a directory above it says little, if another node has the path itself.
    let likely = recorded.filter {
      survey.state(of: path, on: $0) != .missing || records[path].map(\.nodeID).contains($0)
    }
    return likely + noted + preferringLocal(filled) + recorded
      + survey.nodes(thatHaveUsed: path, in: view).filter(isUsable)
  }

  /// Those with this very path first, then those of the same slot, and of them the one that was used last.
  /// A global service has the path on every node, so its use does not count.
  private func recordedNodes(
    of path: String, for claimant: Claimant, in view: StoreView, where counts: (ClusterVolume) -> Bool
  ) -> [NodeID] {
    func rank(_ record: ClusterVolume) -> (Int, Int, Timestamp, NodeID) {
      let users = record.lastUsers.filter {
        $0.stack == claimant.spec.stack ?? "" && view.service(named: $0.service)?.spec.mode != .global
      }
      let isOfSlot = users.contains { $0.slot == claimant.firstSlot || $0.slot == 0 && claimant.slot <= 1 }
      return (record.path == path ? 1 : 0, isOfSlot ? 1 : 0, record.usedAt ?? .epoch, record.nodeID ?? "")
    }
    let records = PathRecords(view.volumes).overlapping(path).filter(counts).sorted { rank($0) > rank($1) }
    return records.compactMap(\.nodeID).filter(usableNodes(for: claimant, path, in: view))
  }

  /// Without those on which another slot of the service has the path.
  private func usableNodes(for claimant: Claimant, _ path: String, in view: StoreView) -> (NodeID) -> Bool {
    let taken = Set(PathRecords(view.volumes)[path].filter { $0.hasUser(claimant.spec.name) }.compactMap(\.nodeID))
    return { claimant.spec.allows($0, in: view) && !taken.contains($0) && !plan.abandoned.contains($0) }
  }

  /// What other nodes have, or may have, in a path that was just placed, or is left to the scheduler.
  private func unusedData(
    in path: String, besides record: ClusterVolume?, of claimant: Claimant, in transaction: StoreTransaction
  ) -> [Finding] {
    let view = transaction.view
    let spec = claimant.spec
    let wasRestored = view.cluster?.restoration != nil
    var others = wasRestored || claimant.slot <= 1 && record?.hasData == false ? survey.silent.sorted() : []
    if wasRestored || claimant.isAlone && record?.bindings == 0 { others += survey.nodes(where: path, is: .hasContent) }
    // A note outlasts a disk that is not mounted.
    if wasRestored { others = (others + survey.copies { $0.path == path }.map(\.node)).distinct(by: \.self) }
    let isUsable = usableNodes(for: claimant, path, in: view)
    others.removeAll { $0 == record?.nodeID || !wasRestored && !isUsable($0) }
    return excludedData(in: path, of: spec, in: transaction)
      + others.prefix(5).map { node in
        let use = survey.state(of: path, on: node) == .hasContent ? "has files in" : "has used"
        let state = survey.silent.contains(node) ? "could not be asked for that path" : "\(use) that path too"
        let user = "\(spec.name).\(claimant.firstSlot)"
        let start = record.map { "\(spec.name) gets \($0.placeText)" } ?? "\(user) gets \(path) on any node"
        let command = record.map { "release \($0.id)" } ?? "adopt \(node):\(path) --service \(user)"
        let text = "\(start), but node \(node) \(state); if the data is there, run: warren volume \(command)"
        return ClusterVolume(id: "", path: path, on: node).finding(.dataLeftBehind, text)
      }
  }

  func preferringLocal(_ nodes: [NodeID]) -> [NodeID] {
    nodes.filter { $0 == plan.localNode } + nodes.filter { $0 != plan.localNode }
  }
}

extension VolumeHome {
  var node: NodeID? { if case .node(let node, _) = self { node } else { nil } }
}

extension ClusterVolume {
  func leftBehind(by service: String) -> Finding {
    let advice = "to get it back, mount it on that node again"
    return finding(.dataLeftBehind, "\(placeText) is left behind; \(service) may not run there; \(advice)")
  }
}
