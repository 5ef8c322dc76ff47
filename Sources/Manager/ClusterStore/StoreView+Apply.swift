package import ClusterModel
import Raft

extension StoreView {
  /// The number of `RequestRecord`s that are always kept, however old they are.
  package static let requestLimit = 4096
  /// How long a request record is kept once there are more than `requestLimit`. This is twice as long as a client keeps
  /// retrying a request.
  package static let requestAge: Duration = .seconds(10)
  /// The hard limit on request records, which bounds their memory use. At up to 1,600 requests per second, each record
  /// is still kept for `requestAge`.
  package static let youngRequestLimit = 16_384

  /// Applies one command. The result depends only on the view and the command, so every manager reaches the same state.
  /// - Throws: if an expected version or a unique key conflicts. The view is then unchanged, except for `index`.
  mutating func apply(_ command: StoreCommand, index newIndex: LogIndex) throws(StoreRejection) -> [StoreChange] {
    index = newIndex
    // Run all checks first, so that a rejection needs no rollback and thus no copy of the view.
    for change in command.changes { try verifyVersion(change) }
    try verifyNames(command)
    var changes: [StoreChange] = []
    for case .remove(let key, _) in command.changes {
      if let change = key.kind.objectType.drop(key.id, from: &self) { changes.append(change) }
    }
    for case .put(let object, _) in command.changes { changes.append(object.store(in: &self, at: command.proposedAt)) }
    while let oldest = surplusRequest(at: command.proposedAt),
      let change = RequestRecord.drop(oldest.rawValue, from: &self)
    {
      changes.append(change)
    }
    while let oldest = surplusAuditRecord, let change = AuditRecord.drop(oldest.rawValue, from: &self) {
      changes.append(change)
    }
    return changes
  }

  /// The audit record to evict, if there are too many. Eviction happens when a command is applied. If transactions did
  /// it, concurrent calls would all try to remove the same oldest record, and conflict.
  private var surplusAuditRecord: AuditRecord.ID? {
    if auditAges.count > AuditRecord.mostKept { return auditAges.oldest }
    return refusalAges.count > AuditRecord.mostRefusals ? refusalAges.oldest : nil
  }

  /// Returns the oldest request record if it must be evicted.
  private func surplusRequest(at now: Timestamp) -> Identifier<RequestRecord>? {
    guard requestTable.count > Self.requestLimit, let oldest = requestAges.oldest, let record = request(oldest) else {
      return nil
    }
    let isYoung = now - record.meta.createdAt <= Self.requestAge
    return isYoung && requestTable.count <= Self.youngRequestLimit ? nil : oldest
  }

  private func verifyVersion(_ change: StoreCommand.Change) throws(StoreRejection) {
    let (key, expected) =
      switch change {
      case .put(let object, let expected): (object.key, expected)
      case .remove(let key, let expected), .check(let key, let expected): (key, expected)
      }
    let actual = key.kind.objectType.version(of: key.id, in: self)
    if actual != expected { throw .version(key, expected: expected, actual: actual) }
  }

  /// Checks that unique keys stay unique. Keys that the command itself frees count as available, so one command may
  /// remove a service and create another with its name, or swap two names.
  private func verifyNames(_ command: StoreCommand) throws(StoreRejection) {
    var taken: [StoreObjectKind: [String: String]] = [:]
    for case .put(let object, _) in command.changes {
      let key = object.key
      for name in object.uniqueKeys {
        if let other = taken[key.kind, default: [:]].updateValue(key.id, forKey: name), other != key.id {
          throw .nameTaken(key, by: other)
        }
        if let owner = object.owner(of: name, in: self), !command.changes.contains(where: { $0.frees(name, of: owner) })
        {
          throw .nameTaken(key, by: owner.id)
        }
      }
    }
  }
}

extension StoreCommand.Change {
  fileprivate func frees(_ name: String, of owner: StoreObjectKey) -> Bool {
    switch self {
    case .put(let object, _): object.key == owner && !object.uniqueKeys.contains(name)
    case .remove(let key, _): key == owner
    case .check: false
    }
  }
}

extension StoreObject {
  package static func version(of id: String, in view: StoreView) -> UInt64 {
    view[keyPath: table][ID(id)]?.meta.version ?? 0
  }

  package func owner(of key: String, in view: StoreView) -> StoreObjectKey? {
    view[keyPath: Self.table].owner(of: key, other: self).map { StoreObjectKey(kind: Self.objectKind, id: $0.rawValue) }
  }

  package static func drop(_ id: String, from view: inout StoreView) -> StoreChange? {
    guard let old = view[keyPath: table][ID(id)] else { return nil }
    view.remove(old)
    return storeCases.change(old, nil)
  }

  package func store(in view: inout StoreView, at now: Timestamp) -> StoreChange {
    let old = view[keyPath: Self.table][id]
    var new = self
    new.meta = Meta(version: view.index, createdAt: old?.meta.createdAt ?? now, updatedAt: now)
    view.set(new)
    return Self.storeCases.change(old, new)
  }
}
