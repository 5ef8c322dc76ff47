package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Lets commands change which directory a key (a volume name or path) refers to. They have no other way to do so. Pure;
/// see docs/design/data.md.
package struct Rebinding {
  package enum Cause: Equatable {
    /// The key is bound for the first time, or is unbound from a directory that never had data.
    case placement
    /// A deploy excludes the directory's node by a constraint, or replaces the directory with another checkout's.
    case deploy
    /// The machine has rejoined under another name.
    case rejoin
    /// The operator has chosen which node's directory a path uses.
    case choice
    case release
    /// A move or an import has written a new directory.
    case copy
    /// A failover, restore, undelete or adoption has brought back data that exists on only one node.
    case returningData
    /// A node reported a newer binding than the store has. The value is the counter in the node's note.
    case note(Timestamp)
  }

  /// Once a path's record has more keys than this, the keys of deleted services are dropped.
  private static let mostKeys = 128

  let cause: Cause
  let now: Timestamp

  package init(because cause: Cause, now: Timestamp) {
    self.cause = cause
    self.now = now
  }

  /// Binds the keys to the record's directory, or unbinds them. Tasks that mount a different directory are replaced,
  /// and templates are rewritten. No file is touched.
  /// - Returns: a finding for each directory with data that is left behind.
  /// - Throws: `failedPrecondition` if a choice or a copy would put the data of a slot on two nodes.
  @discardableResult
  package func rebind(
    _ keys: [DataKey], to record: ClusterVolume?, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    var new = try record.map { try takingStandby($0, of: keys, in: &transaction) }
    let before = transaction.view
    var bindings = DataBindings(before)
    new?.beginEpoch(ifLeavingFor: record?.nodeID, now: now, in: transaction.base)
    let left = (keys.map { bindings[$0] } + [record.flatMap { bindings.record($0.id) }]).compactMap(\.self)
      .distinct(by: \.id).filter { $0.place != record?.place }
    if keys.isEmpty, let new { try transaction.put(new) }
    for key in keys {
      let counter = counter(of: key, in: bindings, before.cluster?.dataRecovery)
      for changed in bindings.rebind(key, to: new, counter: counter) {
        let isReplaced = key.kind == .relativePath && changed.id != new?.id
        try isReplaced ? retire(changed, in: &transaction) : transaction.put(changed)
      }
    }
    for key in new.map({ surplusKeys(of: $0, in: transaction.view) }) ?? [] where !keys.contains(key) {
      for changed in bindings.rebind(key, to: nil, counter: nil) { try transaction.put(changed) }
    }
    if isOperatorsChoice { try Self.noteChoice(of: keys, in: &transaction) }
    if !left.isEmpty || cause != .placement {
      try VolumeRecords.stop(outdatedTasks(of: keys, leaving: left, for: new, in: before), now: now, in: &transaction)
    }
    for old in left where old.id == new?.id { try movePins(from: old, to: new?.nodeID, before, in: &transaction) }
    if keys.contains(where: { $0.kind == .relativePath }) || left.contains(where: { $0.id == new?.id }) {
      try RelativeTemplates(from: left.first, to: new, in: before)?.rewrite(in: &transaction)
    }
    // A deploy changes several keys, so `DataPlan` runs `HomeCheck` at the end. Run it here only for an operator's
    // choice, or after a move has switched its last volume.
    if cause == .choice || cause == .copy && transaction.view.volumes.allSatisfy({ $0.transfer == nil }) {
      try HomeCheck(transaction.view, movesVolumes: cause == .copy).requireHomes(since: before)
    }
    return left.filter(\.hasData).map(\.leftBehind)
  }

  /// Points the record, and so all of its keys, at a different directory or node.
  @discardableResult
  package func repoint(
    _ record: ClusterVolume, to dataID: String, on node: NodeID?, hasData: Bool = true,
    in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    var new = record
    new.dataID = dataID
    new.nodeID = node
    new.hasData = hasData
    new.transfer = nil
    new.hold = nil
    return try rebind(new.allKeys, to: new, in: &transaction)
  }

  /// Moves the standby policy from a slot's old anonymous volume to the new one, or a failover would restore old data.
  private func takingStandby(
    _ record: ClusterVolume, of keys: [DataKey], in transaction: inout StoreTransaction
  ) throws -> ClusterVolume {
    guard let key = keys.first, key.kind == .anonymous, var old = DataBindings(transaction.view)[key],
      old.id != record.id
    else { return record }
    var heir = record
    heir.standby = record.standby ?? old.standby
    old.standby = nil
    try transaction.put(old)
    return heir
  }

  /// The key's new counter. After a restore, an automatic change keeps the old counter, so that a node that has not
  /// reported yet can still override the change.
  private func counter(of key: DataKey, in bindings: DataBindings, _ recovery: DataRecovery?) -> Timestamp? {
    if case .note(let counter) = cause { return counter }
    let isProvisional = !isOperatorsChoice && recovery?.isOpen(key) == true
    return isProvisional ? bindings.counter(of: key) : bindings.nextCounter(of: key, at: now)
  }

  private var isOperatorsChoice: Bool { [.deploy, .choice, .release, .copy, .returningData].contains(cause) }

  /// After a restore, lets tasks use the record without waiting for the remaining nodes to report. The counters stay
  /// unchanged, so a node that reports newer data still overrides the record, unless a task has used it by then.
  package static func keep(_ record: ClusterVolume, in transaction: inout StoreTransaction) throws {
    try noteChoice(of: DataBindings(transaction.view).record(record.id)?.allKeys ?? [], in: &transaction)
  }

  private static func noteChoice(of keys: [DataKey], in transaction: inout StoreTransaction) throws {
    guard var cluster = transaction.view.cluster, let recovery = cluster.dataRecovery,
      keys.contains(where: recovery.isOpen)
    else { return }
    cluster.dataRecovery?.chosen.formUnion(keys)
    try transaction.put(cluster)
  }

  /// Handles the record that a relative path no longer uses. A host directory keeps its record, as an absolute path.
  /// The record of a volume is removed, and its data stays on the node as unknown data.
  private func retire(_ record: ClusterVolume, in transaction: inout StoreTransaction) throws {
    let twin = transaction.view.volumes.first { $0.id != record.id && $0.place == record.place }
    if record.isPath, twin == nil { return try transaction.put(record) }
    if let twin, let keys = record.keys?.keys { try rebind(keys.sorted(), to: twin, in: &transaction) }
    try transaction.remove(record)
  }

  private func surplusKeys(of record: ClusterVolume, in view: StoreView) -> [DataKey] {
    guard let keys = record.keys, keys.count > Self.mostKeys else { return [] }
    let unused = keys.filter { $0.key.kind == .slotPath && view.service(named: $0.key.scope) == nil }
    return unused.sorted(on: \.value).prefix(keys.count - Self.mostKeys).map(\.key)
  }

  /// The placed tasks that the rebinding makes outdated, because they mount or would create the wrong directory.
  private func outdatedTasks(
    of keys: [DataKey], leaving left: [ClusterVolume], for new: ClusterVolume?, in view: StoreView
  ) -> [ClusterTask] {
    let bindings = DataBindings(view)
    let replaced = Set(left.filter { $0.id == new?.id || !$0.isPath }.map(\.id))
    return view.tasks.filter { task in
      guard task.isPlaced, !task.status.state.isTerminal else { return false }
      if !replaced.isDisjoint(with: task.volumeIDs) { return true }
      if let new, let owner = new.owner, new.nodeID != nil, !keys.isEmpty, !task.uses(data: new.dataID) {
        return task.newAnonymousVolume(at: owner.target).ownKey.map(keys.contains) == true
      }
      let service = view.service(task.serviceID)
      let slot = DataSlot(task, of: service)
      // Do not stop a running task of an older revision. The rollout replaces it once the new image is on the node.
      let isRolledOut = cause == .deploy && task.status.state == .running && task.revision != service?.revision
      return task.spec.container.mounts.contains { mount in
        guard let path = mount.dataPath, let key = bindings.entry(of: path, for: slot)?.key else { return false }
        if key.kind == .relativePath { return keys.contains(key) && !left.isEmpty }
        let applying = slot.keys(of: path).prefix { $0 != key } + [key]
        return !mount.readOnly && !isRolledOut && task.nodeID != new?.nodeID && applying.contains(where: keys.contains)
      }
    }
  }

  /// Re-pins the slots that use `old` to `node`, except slots that still write to another path on the old node.
  private func movePins(
    from old: ClusterVolume, to node: NodeID?, _ before: StoreView, in transaction: inout StoreTransaction
  ) throws {
    guard old.nodeID != node, before.services.contains(where: { !$0.pins.isEmpty }) else { return }
    for user in DataGraph(before).users where user.uses.contains(where: { $0.record.id == old.id }) {
      guard var service = transaction.view.service(user.service.id), service.pins[user.slot] == old.nodeID,
        old.nodeID != nil, old.isPath || !before.isReady(old.nodeID) || service.spec.task.writableBinds.isEmpty
      else { continue }
      service.pins[user.slot] = node
      try transaction.put(service)
    }
  }
}

extension ClusterVolume {
  /// A string that identifies the directory. For a host path it uses the path, because the data id can change.
  var place: String { "\(nodeID ?? ""):\(isPath ? path : dataID)" }

  var leftBehind: Finding {
    guard let path = hostPath else {
      let advice = "to get it back while that node is in the cluster: warren volume adopt \(dataID)"
      return finding(.dataLeftBehind, "the data of \(placeText) is left behind; \(advice)")
    }
    let advice = "to get it back, mount it on that node again"
    return finding(.dataLeftBehind, "\(path) on node \(nodeID ?? "") is left behind; \(advice)")
  }

  /// Starts a new epoch if the data moves off an unreachable node, which may go on backing up its outdated copy.
  fileprivate mutating func beginEpoch(ifLeavingFor node: NodeID?, now: Timestamp, in view: StoreView) {
    guard let old = view.volume(id)?.nodeID, old != node, !view.isReady(old) else { return }
    epochStart = now
  }
}
