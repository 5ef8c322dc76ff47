package import ClusterModel
package import ClusterStore
import ManagerCore
package import Orchestration

/// The shared records of one node that belong together, with the services that have to run beside them. Pure.
///
/// 1. A group leaves a node that is draining, rebooting or excluded by a constraint, unless a member has another tie
///    (`Ties`). Its tasks stop, and only then do its records change their node.
/// 2. It waits for a lost node, which may only be cut off, until that node is removed or the operator gives its tasks
///    up. With a standby, a failover moves it.
/// 3. While none of its tasks can be running, it goes to any node on which they fit.
package struct WriterGroup {
  package let records: [ClusterVolume]
  private let home: NodeID
  private let users: [DataGraph.User]
  private let view: StoreView

  package init(of record: ClusterVolume, graph: DataGraph, in view: StoreView) {
    let group = graph.sameNode(as: [record])
    records = group.records.filter { $0.shared != nil && $0.nodeID == record.nodeID }
    home = record.nodeID ?? ""
    users = group.users
    self.view = view
  }

  /// How long a returning node gets to stop the tasks that were given up meanwhile. It does not report their end.
  private static let returnWait = Duration.seconds(30)

  private static func hasJustReturned(_ node: ClusterNode, now: Timestamp) -> Bool {
    node.returnedAt.map { $0 <= now && now < $0 + returnWait } == true
  }

  /// Whether a group may be able to move later, without any change in the store.
  static func awaitsReturnedNode(now: Timestamp, in view: StoreView) -> Bool {
    let homes = view.volumes.filter { $0.shared != nil }.compactMap(\.nodeID).compactMap(view.node)
    return homes.contains { hasJustReturned($0, now: now) }
  }

  /// Takes the next step of each group.
  /// - Returns: the services whose tasks have to be planned again.
  @discardableResult
  package static func moveAll(now: Timestamp, in transaction: inout StoreTransaction) throws -> Set<ServiceID> {
    let shared = transaction.view.volumes.filter { $0.shared != nil && $0.nodeID != nil }.sorted(on: \.id)
    if shared.isEmpty || transaction.view.cluster?.verifiesData == true { return [] }
    var graph = DataGraph(transaction.view)
    var seen: Set<VolumeID> = []
    var touched: Set<ServiceID> = []
    for id in shared.map(\.id) where !seen.contains(id) {
      guard let record = transaction.view.volume(id) else { continue }
      let group = WriterGroup(of: record, graph: graph, in: transaction.view)
      seen.formUnion(group.records.map(\.id))
      guard try group.takeStep(now: now, in: &transaction) else { continue }
      touched.formUnion(group.users.map(\.service.id))
      graph = DataGraph(transaction.view)
    }
    return touched
  }

  private var services: [ClusterService] { users.map(\.service).distinct(by: \.id) }

  /// The tasks that may be using the data, apart from those that may do so from any node.
  private var tasks: [ClusterTask] {
    view.tasks.filter { task in
      guard !task.status.state.isTerminal || task.status.state == .orphaned && !view.isReady(home) else { return false }
      // A failover has ended a task on an earlier node, which may never confirm that.
      guard task.nodeID == home || task.isMeantToRun || view.isReady(task.nodeID) else { return false }
      return records.contains { task.volumeIDs.contains($0.id) && !$0.isSpread(for: task.serviceName) }
    }
  }

  /// Whether the node may still run a writer whose task was ended or removed while the node was lost.
  private func mayBeWrittenUnseen(now: Timestamp) -> Bool {
    view.node(home).map { !$0.isReadyOrRebooting || Self.hasJustReturned($0, now: now) } == true
      && records.contains { record in
        record.bindings > 0 && record.lastUsers.contains { !record.isSpread(for: $0.service) }
      }
  }

  /// - Returns: whether anything has changed.
  private func takeStep(now: Timestamp, in transaction: inout StoreTransaction) throws -> Bool {
    let standbyGroup = records.lazy.compactMap { view.standbyGroup(of: $0.id) }.first
    if records.contains(where: { $0.hold != nil || $0.transfer != nil || view.isOpen($0) }) { return false }
    if let standbyGroup, standbyGroup.promotion != nil || !view.hasPrimary(standbyGroup) { return false }
    if users.isEmpty { return try !mayBeWrittenUnseen(now: now) && followSpreadUsers(now: now, in: &transaction) }
    let tasks = tasks
    let node = view.node(home)
    let isMoving = records.contains { $0.shared?.isMoving == true }
    let isLeftAtOnce = node == nil
    if tasks.isEmpty, !isLeftAtOnce, !isMoving, mayBeWrittenUnseen(now: now) { return false }
    if tasks.isEmpty || isLeftAtOnce {
      let isWanted =
        isMoving || !tasks.isEmpty
        || services.map(\.id).flatMap(view.tasksAndRuns).contains { $0.status.state == .pending }
      let nodes = isWanted ? candidates() : []
      guard let target = nodes.contains(home) ? home : nodes.first ?? (isMoving ? home : nil),
        isMoving || target != home
      else { return false }
      try move(to: target, now: now, in: &transaction)
      return true
    }
    guard let node, node.isReadyOrRebooting, !isMoving else { return false }
    let isLeft =
      node.availability == .drain || node.isRebooting || services.contains { !$0.spec.allows(home, in: view) }
    let isSplit = tasks.contains { $0.isMeantToRun && $0.nodeID != home }
    // A run would not be repeated, so the group waits for its end.
    guard !tasks.contains(where: { $0.run != nil && $0.isMeantToRun }) || node.isRebooting,
      isSplit || isLeft && !candidates().isEmpty
    else { return false }
    for var record in records {
      record.shared?.isMoving = true
      try transaction.put(record)
    }
    try VolumeRecords.stop(tasks, now: now, in: &transaction)
    return true
  }

  /// A record that is only used from any node keeps a node for its backups: one that has a task.
  private func followSpreadUsers(now: Timestamp, in transaction: inout StoreTransaction) throws -> Bool {
    let running = view.tasks(using: records).filter { $0.isMeantToRun && view.isReady($0.nodeID) }.compactMap(\.nodeID)
    let target = running.contains(home) ? home : running.filter(isFree).min() ?? home
    guard target != home || records.contains(where: { $0.shared?.isMoving == true }) else { return false }
    try move(to: target, now: now, in: &transaction)
    return true
  }

  /// The nodes that could run the whole group now, the best first.
  package func candidates() -> [NodeID] {
    let isServed = records.allSatisfy { record in
      record.shared?.server.map { view.isReady($0) && view.node($0)?.isRebooting == false } ?? true
    }
    guard isServed, !users.contains(where: isTiedToHome) else { return [] }
    let fit = Fit(users)
    let standby = records.lazy.compactMap { view.standbyGroup(of: $0.id) }.first?.standbyNode
    let nodes = view.nodes.filter { node in
      records.allSatisfy { $0.shared?.isUsable(on: node.id) == true } && isFree(node.id)
        && view.obstacle(to: fit, on: node) == nil
    }
    return nodes.map { ($0.id == standby ? 0 : 1, view.expectedLoad(on: $0.id), $0.id) }.sorted { $0 < $1 }.map(\.2)
  }

  /// Whether something other than shared storage keeps the slot on the group's node. The slot may have no task now, so
  /// this asks about a stand-in that is bound to the slot's records.
  private func isTiedToHome(_ user: DataGraph.User) -> Bool {
    if user.slot == 0 { return true }
    let node = view.node(home)
    var task = ClusterTask(nextOf: user.service, slot: user.slot)
    for use in user.uses where use.record.shared != nil || use.record.nodeID == home {
      let isLoose = use.record.kind == .anonymous && use.record.standby == nil
      // The removal of its node gives an anonymous volume up.
      if isLoose, node == nil { continue }
      var binding = VolumeBinding(use.record, at: use.target, pins: !isLoose)
      binding.isSpread = use.record.shared != nil
      if use.record.isPath { task.paths.append(binding) } else { task.volumes.append(binding) }
    }
    // A standby that `volume update` has given lets the container move, like one in its file.
    let hasStandby = records.contains { $0.standby != nil }
    return Ties(of: task, service: user.service.spec).hold(against: Occasion(leaving: node)) { cause in
      if case .mount = cause { return true }
      return cause == .ownFiles && hasStandby
    }
  }

  /// Whether no task of the node uses another record of one of the paths, so that the two records can become one.
  private func isFree(_ node: NodeID) -> Bool { node == home || view.tasks(using: twins(on: node)).isEmpty }

  private func twins(on node: NodeID) -> [ClusterVolume] {
    node == home ? [] : records.filter(\.isPath).compactMap { DataBindings(view).paths.record(of: $0.path, on: node) }
  }

  /// Makes `target` the writers' node. The caller knows that the old ones have ended, or accepts the risk.
  func move(to target: NodeID, now: Timestamp, in transaction: inout StoreTransaction) throws {
    try moveRecords(to: target, now: now, in: &transaction)
    for id in Set(records.compactMap { view.standbyGroup(of: $0.id)?.id }) {
      try StandbyGroups.swapRoles(of: id, to: target, in: &transaction)
    }
  }

  /// Like `move`, for a failover, which changes the standby group by itself.
  package func moveRecords(to target: NodeID, now: Timestamp, in transaction: inout StoreTransaction) throws {
    try VolumeRecords.stop(tasks.filter { $0.nodeID != target }, now: now, in: &transaction)
    try StandbyGroups.stopFollowers(of: users.isEmpty ? [] : records, to: target, now: now, in: &transaction)
    let twins = twins(on: target)
    for twin in twins { try transaction.remove(twin) }
    for var record in records.map(\.id).compactMap(transaction.view.volume) {
      for twin in twins where twin.path == record.path {
        record.keys?.merge(twin.keys ?? [:]) { own, _ in own }
        for user in twin.lastUsers { record.addUser(user) }
        record.shared?.spreadUsers.formUnion(twin.shared?.spreadUsers ?? [])
        record.backup = record.backup ?? twin.backup
      }
      record.nodeID = target
      record.transfer = nil
      record.shared?.isMoving = false
      try transaction.put(record)
    }
  }
}

extension StoreView {
  /// The node's tasks, and those that shared records without a task are about to bring.
  func expectedLoad(on node: NodeID) -> Int {
    let tasks = tasks(onNode: node).filter { $0.isMeantToRun && !$0.status.state.isTerminal }
    let used = Set(tasks.flatMap(\.volumeIDs))
    let waiting = volumes.filter { $0.nodeID == node && $0.hostPath != nil && !used.contains($0.id) }
    return tasks.count + Set(waiting.flatMap(\.lastUsers).map(\.service)).count { service(named: $0) != nil }
  }
}
