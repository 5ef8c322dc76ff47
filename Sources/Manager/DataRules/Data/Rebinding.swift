package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Changes which directory a key refers to. Commands have no other way to do that. See docs/design/data.md. Pure.
package struct Rebinding {
  package enum Cause: Equatable {
    /// The key gets its first entry, or loses an entry that never had data.
    case placement
    /// The Compose file changed: a constraint excludes the directory, or another checkout replaces it.
    case deploy
    /// The machine has rejoined under another name.
    case rejoin
    /// The operator has named the node of a path.
    case choice
    case release
    /// A move or an import has written a new directory.
    case copy
    /// A failover, a restore, an undelete or an adoption. The data exists on that node only.
    case returningData
    /// A node has noted this counter, which is higher than any that the store knows.
    case note(Timestamp)
  }

  /// When a path's record has more keys than this, it drops the keys of services that no longer exist.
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
    // Check the slots' homes here only for a choice or a copy. A deploy changes several keys, so `DataPlan` checks
    // afterwards. A move is checked once its last volume has switched.
    if cause == .choice || cause == .copy && transaction.view.volumes.allSatisfy({ $0.transfer == nil }) {
      try HomeCheck(transaction.view, movesVolumes: cause == .copy).requireHomes(since: before)
    }
    return left.filter(\.hasData).map(\.leftBehind)
  }

  /// Gives a record, with all its keys, another directory or node.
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

  /// Moves the standby setting to the slot's new anonymous volume, since a failover would revive the old volume.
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

  /// The key's new counter. A provisional change keeps the old counter, so that a note from an awaited node can still
  /// override the change.
  private func counter(of key: DataKey, in bindings: DataBindings, _ recovery: DataRecovery?) -> Timestamp? {
    if case .note(let counter) = cause { return counter }
    let isProvisional = !isOperatorsChoice && recovery?.isOpen(key) == true
    return isProvisional ? bindings.counter(of: key) : bindings.nextCounter(of: key, at: now)
  }

  private var isOperatorsChoice: Bool { [.deploy, .choice, .release, .copy, .returningData].contains(cause) }

  /// After a restore, lets tasks start on the record without waiting for the remaining nodes. The counters do not
  /// change, so a node with newer data still wins until a task is bound to the record.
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

  /// Retires a relative path's old record. If the record names a directory, that directory is kept as an absolute path.
  /// If it names a copy, the copy becomes unknown data.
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

  /// The placed tasks that use, or would create, a different directory for one of the keys.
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
      // Leave a running task of an older revision to the rollout, which replaces it once the new task's image is on the
      // node.
      let isRolledOut = cause == .deploy && task.status.state == .running && task.revision != service?.revision
      return task.spec.container.mounts.contains { mount in
        guard let path = mount.dataPath, let key = bindings.entry(of: path, for: slot)?.key else { return false }
        if key.kind == .relativePath { return keys.contains(key) && !left.isEmpty }
        let applying = slot.keys(of: path).prefix { $0 != key } + [key]
        return !mount.readOnly && !isRolledOut && task.nodeID != new?.nodeID && applying.contains(where: keys.contains)
      }
    }
  }

  /// Moves each pin along with the data of its slot, unless the slot writes to another path on the old node.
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
  /// Identifies the directory. A path stays the same directory when its record gets a new data id.
  var place: String { "\(nodeID ?? ""):\(isPath ? path : dataID)" }

  var leftBehind: Finding {
    guard let path = hostPath else {
      let advice = "to get it back while that node is in the cluster: warren volume adopt \(dataID)"
      return finding(.dataLeftBehind, "the data of \(placeText) is left behind; \(advice)")
    }
    let advice = "to get it back, mount it on that node again"
    return finding(.dataLeftBehind, "\(path) on node \(nodeID ?? "") is left behind; \(advice)")
  }

  /// Starts a new epoch if the data moves off an unreachable node, because that node may keep backing up the replaced
  /// data.
  fileprivate mutating func beginEpoch(ifLeavingFor node: NodeID?, now: Timestamp, in view: StoreView) {
    guard let old = view.volume(id)?.nodeID, old != node, !view.isReady(old) else { return }
    epochStart = now
  }
}
