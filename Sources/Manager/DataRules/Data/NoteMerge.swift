import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Updates a restored store from the nodes' notes, which say which directory each volume name or path (a key) last
/// used. For each key, the note with the highest counter wins. Pure.
///
/// Merging is idempotent and deletes nothing, so the nodes may answer one after another.
struct NoteMerge {
  /// A directory that, according to a node, belongs to `key` (a volume name or path).
  struct Candidate {
    let key: DataKey
    let counter: Timestamp
    let found: DataSurvey.Found
    /// The node's note; nil if no task has mounted the directory under this version of Warren.
    let note: KeyNote?
  }

  let survey: DataSurvey
  let recovery: DataRecovery
  let now: Timestamp

  /// The nodes' notes to merge, newest (highest counter) first, so that each key is rebound at most once.
  func candidates(in view: StoreView) -> [Candidate] {
    let unmerged = survey.copies { _ in true }.filter {
      !recovery.awaited.isEmpty || !recovery.answered.contains($0.node)
    }
    let bindings = DataBindings(view)
    let all = unmerged.flatMap { found -> [Candidate] in
      let copy = found.copy
      guard copy.path.isEmpty || copy.notes.isEmpty else {
        let notes = copy.notes.flatMap { innerNotes(impliedBy: $0, in: bindings) + [$0] }
        return notes.map { Candidate(key: $0.key, counter: $0.counter, found: found, note: $0) }
      }
      return [Candidate(key: key(of: found, in: view), counter: found.usedAt, found: found, note: copy.notes.last)]
    }
    let isOver = recovery.awaited.isEmpty && view.cluster?.verifiesData != true
    return (isOver ? filling(all, in: view) : all).sorted { $0.counter > $1.counter }
  }

  /// Derives notes for nested paths from the note of their parent. For example, if the backup has a record for
  /// `./data/db` and a later task mounted it as part of `./data`, the note for `./data` overrides that record too.
  private func innerNotes(impliedBy note: KeyNote, in bindings: DataBindings) -> [KeyNote] {
    guard var origin = note.key.origin, bindings[note.key] == nil, note.counter > recovery.since else { return [] }
    var below = note.subpath.split(separator: "/")
    var notes: [KeyNote] = []
    while !below.isEmpty {
      origin = ClusterVolume.Origin(project: origin.project, path: "\(origin.path)/\(below.removeFirst())")
      var inner = KeyNote(.path(origin), counter: note.counter, user: note.user)
      inner.subpath = below.joined(separator: "/")
      if bindings[inner.key] != nil { notes.append(inner) }
    }
    return notes
  }

  /// Drops the candidates that would replace data in use. These candidates come from a node that the restore did not
  /// wait for, which may be years out of date or belong to another cluster.
  private func filling(_ candidates: [Candidate], in view: StoreView) -> [Candidate] {
    let bindings = DataBindings(view)
    return candidates.filter { candidate in
      let keys = [candidate.key] + (candidate.note.map { ownKeys(of: $0.user, narrowerThan: candidate.key) } ?? [])
      let entries = (keys.map { bindings[$0] } + [view.volume(named: candidate.found.copy.name)]).compactMap(\.self)
      return candidate.counter <= view.cluster?.restoration?.at ?? .epoch
        && entries.allSatisfy {
          !$0.hasData && $0.bindings == 0 || !$0.isPath && $0.options.isEmpty && survey.lacks($0)
        }
    }
  }

  func apply(_ candidate: Candidate, in transaction: inout StoreTransaction) throws -> [Finding] {
    let copy = candidate.found.copy
    if candidate.key.isAbsolutePath { return try mergeAbsolutePath(candidate, in: &transaction) }
    if !copy.path.isEmpty, candidate.key.kind == .volume, candidate.note != nil {
      return try mergeDevice(candidate, in: &transaction)
    }
    if let origin = candidate.key.origin { try assign(origin, in: &transaction) }
    let findings = try mergeDirectory(candidate, in: &transaction)
    if !copy.path.isEmpty, candidate.counter > recovery.since { try recordPath(of: candidate, in: &transaction) }
    return findings
  }

  /// Derives a directory's key from its owner, origin or name. Even nodes of old releases store those fields.
  private func key(of found: DataSurvey.Found, in view: StoreView) -> DataKey {
    let copy = found.copy
    if let owner = copy.owner { return .anonymous(owner, on: found.node) }
    if copy.name == copy.path { return .path(copy.path, ofService: "", slot: 0) }
    let name = volumeName(of: found, in: view)
    let origin = copy.notes.last?.key.origin ?? copy.origin ?? view.volume(named: name)?.origin
    return origin.flatMap { $0.path.isEmpty || name.contains("@") ? nil : .path($0) } ?? .volume(name)
  }

  /// The name of the volume that owns the directory. A global service has a volume on each node, named `NAME` on one
  /// node and `NAME@NODE` on the others. If the service was recreated after the backup, a different node may have
  /// `NAME`. So this returns the name that the node mounts now, which may not be the directory's name.
  private func volumeName(of found: DataSurvey.Found, in view: StoreView) -> String {
    let plain = String(found.copy.name.prefix { $0 != "@" })
    let first = view.volume(named: plain)
    guard found.copy.notes.last.map({ $0.user.slot == 0 }) ?? (first?.isOfGlobalService == true),
      first?.dataID != found.copy.dataID || first?.nodeID.flatMap(view.node) != nil
    else { return found.copy.name }
    let own = "\(plain)@\(found.node)"
    if view.volume(named: own) != nil { return own }
    let isFirst = first?.nodeID.map { $0 == found.node } ?? (plain == found.copy.name)
    return isFirst ? plain : own
  }

  // MARK: Absolute paths

  private func mergeAbsolutePath(_ candidate: Candidate, in transaction: inout StoreTransaction) throws -> [Finding] {
    let key = candidate.key
    let rebinding = Rebinding(because: .note(candidate.counter), now: now)
    let isNew = candidate.counter > recovery.since
    let counter = DataBindings(transaction.view).counter(of: key)
    let isNewerThanEntry = candidate.counter > counter ?? now
    guard isNew || isNewerThanEntry else { return [] }
    var record = try recordPath(of: candidate, in: &transaction)
    let wasUnboundByOperator = counter == nil && recovery.chosen.contains(key)
    guard var user = candidate.note?.user, !wasUnboundByOperator else { return [] }
    var findings: [Finding] = []
    // The slot has since used a shared key for this path, so unbind its older per-slot keys.
    for own in ownKeys(of: user, narrowerThan: key) {
      guard DataBindings(transaction.view).counter(of: own).map({ $0 < candidate.counter }) == true else { continue }
      findings += try rebinding.rebind([own], to: nil, in: &transaction)
    }
    let hasWon = user.slot > 0 && candidate.counter > counter ?? .epoch && !isGivenUp(key, after: candidate.counter)
    record = transaction.view.volume(record.id) ?? record
    let isGlobal = user.slot == 0
    guard hasWon || isGlobal || DataBindings(transaction.view)[key]?.id == record.id else { return findings }
    if user.slot != max(key.slot, 1) { user.slot = 0 }
    if !record.hasUser(user.service, slot: 0) { record.addUser(user) }
    return try findings + rebinding.rebind(hasWon ? [key] : [], to: record, in: &transaction)
  }

  private func ownKeys(of user: ClusterVolume.User, narrowerThan key: DataKey) -> [DataKey] {
    guard user.slot > 0, key.isAbsolutePath else { return [] }
    return Array([user.slot, 1].map { DataKey.path(key.name, ofService: user.service, slot: $0) }.prefix { $0 != key })
  }

  private func isGivenUp(_ key: DataKey, after counter: Timestamp) -> Bool {
    survey.nodes.values.flatMap(\.copies).flatMap(\.notes).contains {
      $0.counter > counter && ownKeys(of: $0.user, narrowerThan: $0.key).contains(key)
    }
  }

  /// Marks the path as having data. Otherwise a deploy would treat it as new while its node or disk is unavailable.
  @discardableResult
  private func recordPath(of candidate: Candidate, in transaction: inout StoreTransaction) throws -> ClusterVolume {
    let record = record(of: candidate.found.copy.path, notedBy: candidate, in: transaction.view)
    try transaction.put(record)
    return record
  }

  private func record(of path: String, notedBy candidate: Candidate, in view: StoreView) -> ClusterVolume {
    let found = candidate.found
    var record = view.pathRecord(path, on: found.node)
    // Reuse the node's data id. The node needs it to find its note, which tells whether the path's disk is mounted.
    if view.volume(record.id) == nil, path == found.copy.path { record.dataID = found.copy.dataID }
    // The writers of a shared path may have moved since the backup.
    let former = view.volumes.first { $0.dataID == record.dataID && $0.shared?.mounts[found.node] != nil }
    record.shared = record.shared ?? former?.shared.map { SharedStorage(mounts: $0.mounts) }
    record.hasData = true
    return record
  }

  /// Merges a node's note about a volume with `o=bind`. Notes do not include volume options. If the store lacks them
  /// too, the directory is recorded as a plain bind mount until the next deploy assigns it to the volume.
  private func mergeDevice(_ candidate: Candidate, in transaction: inout StoreTransaction) throws -> [Finding] {
    let found = candidate.found
    guard let user = candidate.note?.user, user.slot > 0, !isDiscarded(candidate, in: transaction.view) else {
      return []
    }
    guard let volume = transaction.view.volume(named: found.copy.name), volume.hostPath == found.copy.path else {
      let path = found.copy.path
      let key: DataKey =
        user.stack.isEmpty ? .path(path, ofService: user.service, slot: 1) : .path(path, ofStack: user.stack)
      return try mergeAbsolutePath(
        Candidate(key: key, counter: candidate.counter, found: found, note: candidate.note), in: &transaction)
    }
    guard candidate.counter > volume.usedAt ?? .epoch else { return [] }
    return try Rebinding(because: .note(candidate.counter), now: now)
      .repoint(volume, to: found.copy.dataID, on: found.node, in: &transaction)
  }

  // MARK: Volumes and relative paths

  /// Gives a relative path to the record that has its name, or else to the only record without a relative path whose
  /// directory ends in it. A record of 0.2.0 gets its relative path from a deploy, which may have followed the backup.
  private func assign(_ origin: ClusterVolume.Origin, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let unnamed = view.volumes.filter {
      $0.origin == .init(project: origin.project, path: "") && $0.path.hasSuffix(origin.path.dropFirst())
    }
    let only = origin.path.hasPrefix("./") && unnamed.count == 1 ? unnamed.first : nil
    guard var record = view.volume(named: origin.name) ?? only else { return }
    record.origin = origin
    record.name = origin.name
    try transaction.put(record)
  }

  private func mergeDirectory(_ candidate: Candidate, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    let found = candidate.found
    let name = candidate.key.origin?.name ?? volumeName(of: found, in: view)
    let key = candidate.key.kind == .volume ? .volume(name) : candidate.key
    let old = DataBindings(view)[key] ?? view.volume(named: name)
    guard (try? ClusterVolume.validate(name: name)) != nil, old?.options.isEmpty != false, old?.transfer == nil,
      !isDiscarded(candidate, in: view), outranks(candidate, old, in: view)
    else { return [] }
    let rebinding = Rebinding(because: .note(candidate.counter), now: now)
    if let old, old.isPath, found.copy.labels[RelativePaths.promotedLabel] != nil {
      let isFile = found.copy.labels[RelativePaths.fileLabel] != nil
      try PromotedData(old: old, node: found.node, dataID: found.copy.dataID, isFile: isFile)
        .convertPath(with: rebinding, in: &transaction)
      return [old.leftBehind]
    }
    let named =
      found.copy.path.isEmpty
      ? volume(named: name, of: candidate, old, in: view) : root(named: name, of: candidate, old, in: view)
    guard var new = named else { return [] }
    new.hasData = true
    new.origin = key.origin ?? new.origin
    if let user = candidate.note?.user { new.addUser(.init(service: user.service, stack: user.stack)) }
    return try rebinding.rebind([key], to: new, in: &transaction)
  }

  /// A volume record for the candidate's directory. Nil if an adoption or a failover gave it to a different record.
  private func volume(
    named name: String, of candidate: Candidate, _ entry: ClusterVolume?, in view: StoreView
  ) -> ClusterVolume? {
    let stored = candidate.key.kind == .anonymous ? view.volume(named: name) : entry
    var volume = stored.flatMap { $0.isPath ? nil : $0 } ?? newVolume(named: name, of: candidate, in: view)
    volume.nodeID = candidate.found.node
    volume.dataID = candidate.found.copy.dataID
    volume.hold = nil
    volume.disposal = nil
    return view.volumes.contains { $0.id != volume.id && $0.place == volume.place } ? nil : volume
  }

  /// The record for a relative path's directory. A note that 0.4.0 wrote has only the record's name, not the relative
  /// path, so the next deploy has to look the record up by name.
  private func root(
    named name: String, of candidate: Candidate, _ entry: ClusterVolume?, in view: StoreView
  ) -> ClusterVolume? {
    if candidate.key.kind == .volume, entry != nil { return nil }
    let below = candidate.note?.subpath ?? ""
    let path = String(candidate.found.copy.path.dropLast(below.isEmpty ? 0 : below.count + 1))
    var root = record(of: path, notedBy: candidate, in: view)
    if root.place == entry?.place { return entry }
    // Another project already uses this directory as a relative path, so create a separate record.
    if root.ownKey != nil { root = ClusterVolume(id: .random(), path: path, on: candidate.found.node) }
    root.name = name
    // The backup and standby settings belong to the relative path, so copy them from its previous record.
    root.backup = root.backup ?? entry?.backup
    root.standby = root.standby ?? entry?.standby
    return root
  }

  private func outranks(_ candidate: Candidate, _ entry: ClusterVolume?, in view: StoreView) -> Bool {
    let copy = candidate.found.copy
    guard let entry, entry.owner?.isCurrent != false else {
      // An anonymous volume's counter is its task's timestamp. Comparing that with the backup's time would miss a task
      // that was created before the backup but started after it.
      guard candidate.key.kind == .anonymous else { return candidate.counter > recovery.since }
      return isNewestAnonymousVolume(candidate, in: view)
    }
    let entryCounter = entry.usedAt ?? .epoch
    if candidate.counter > entryCounter { return true }
    let isOtherCopyOfEntry = copy.path.isEmpty && copy.name == entry.name && copy.dataID != entry.dataID
    guard isOtherCopyOfEntry, let node = entry.nodeID else { return false }
    // The copy that a move or failover makes, even an incomplete copy, has the same counter as the original. So use the
    // copy only if the original is gone, or if the slot would otherwise start with an empty volume.
    let isOriginalFound = !survey.copies { $0.dataID == entry.dataID }.isEmpty
    let isOriginalGone = survey.lacks(entry) || view.node(node) == nil
    let wouldStartEmpty = entry.kind == .anonymous && entry.standby == nil
    guard !isOriginalFound, isOriginalGone || wouldStartEmpty else { return false }
    let originalCounter = survey.copy(of: entry).map { $0.usedAt ?? .epoch } ?? entryCounter
    return candidate.counter >= originalCounter
  }

  private func isNewestAnonymousVolume(_ candidate: Candidate, in view: StoreView) -> Bool {
    let hasKey = { (owner: ClusterVolume.Owner?, node: NodeID?) in
      owner.map { DataKey.anonymous($0, on: node) } == candidate.key
    }
    let recorded = view.volumes.filter { hasKey($0.owner, $0.nodeID) }
    let noted = survey.nodes.flatMap { node, data in
      data.copies.filter { $0.dataID != candidate.found.copy.dataID && hasKey($0.owner, node) }
    }
    return recorded.allSatisfy { candidate.counter > $0.usedAt ?? .epoch }
      && noted.allSatisfy { candidate.counter >= $0.usedAt ?? .epoch }
  }

  private func isDiscarded(_ candidate: Candidate, in view: StoreView) -> Bool {
    let name = candidate.key.origin?.name ?? candidate.found.copy.name
    return view.cluster?.discardedVolumes[name.lowercased()].map { candidate.counter <= $0 } ?? false
  }

  private func newVolume(named name: String, of candidate: Candidate, in view: StoreView) -> ClusterVolume {
    let copy = candidate.found.copy
    // Use the directory's id as the volume id, because a running task computes this same id for its anonymous volume.
    let id = VolumeID(copy.dataID)
    var volume = ClusterVolume(id: copy.owner != nil && view.volume(id) == nil ? id : .random(), name: name)
    volume.labels = copy.labels
    volume.owner = copy.owner
    if let owner = copy.owner.flatMap({ view.service(named: $0.serviceName) }) { volume.addUser(.init(owner.spec)) }
    guard let user = candidate.note?.user, copy.owner == nil else { return volume }
    volume.isOfGlobalService = user.slot == 0
    // A volume without the stack's prefix may be external, and must not be deleted with the stack.
    if name.hasPrefix("\(user.stack)_") { volume.labels[ServiceSpec.stackLabel] = user.stack }
    return volume
  }
}
