package import ClusterModel
import Raft

extension StoreView {
  /// How many request records are kept whatever their age.
  package static let requestLimit = 4096
  /// For how long a record is kept beyond that: twice as long as clients go on asking the managers.
  package static let requestAge: Duration = .seconds(10)
  /// The most records that are kept for their age, so that calls cannot fill the memory: 1,600 a second for `requestAge`.
  package static let youngRequestLimit = 16_384

  /// Applies one command. Depends on nothing but the view and the command, so every manager comes to the same state.
  /// - Throws: when the state the command was decided on has moved; nothing is changed then, except that `index` moves on.
  mutating func apply(_ command: StoreCommand, index newIndex: LogIndex) throws(StoreRejection) -> [StoreChange] {
    index = newIndex
    var draft = self
    let changes = try draft.perform(command)
    self = draft
    return changes
  }

  private mutating func perform(_ command: StoreCommand) throws(StoreRejection) -> [StoreChange] {
    for change in command.changes { try verifyVersion(change) }
    // All old names are given up before a new one is taken: one command may remove a service and create another of its name.
    for change in command.changes { releaseName(replacedBy: change) }
    var changes: [StoreChange] = []
    for case .remove(let key, _) in command.changes {
      if let change = key.kind.objectType.drop(key.id, from: &self) { changes.append(change) }
    }
    for case .put(let object, _) in command.changes { changes.append(try object.store(in: &self, at: command.proposedAt)) }
    while let oldest = surplusRequest(at: command.proposedAt), let change = RequestRecord.drop(oldest.rawValue, from: &self) {
      changes.append(change)
    }
    return changes
  }

  /// The oldest request record, when there are too many.
  private func surplusRequest(at now: Timestamp) -> Identifier<RequestRecord>? {
    guard requestAges.count > Self.requestLimit, let oldest = requestAges.oldest, let record = request(oldest) else { return nil }
    let isYoung = now - record.meta.createdAt <= Self.requestAge
    return isYoung && requestAges.count <= Self.youngRequestLimit ? nil : oldest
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

  private mutating func releaseName(replacedBy change: StoreCommand.Change) {
    switch change {
    case .put(let object, _): object.key.kind.objectType.releaseName(of: object.key.id, unless: object.uniqueName, in: &self)
    case .remove(let key, _): key.kind.objectType.releaseName(of: key.id, unless: nil, in: &self)
    case .check: break
    }
  }
}

extension StoreObject {
  package static func version(of id: String, in view: StoreView) -> UInt64 { view[keyPath: table][ID(id)]?.meta.version ?? 0 }

  package static func releaseName(of id: String, unless kept: String?, in view: inout StoreView) {
    guard let old = view[keyPath: table][ID(id)], old.uniqueName != kept else { return }
    view[keyPath: table].releaseName(of: old)
  }

  package static func drop(_ id: String, from view: inout StoreView) -> StoreChange? {
    guard let old = view[keyPath: table][ID(id)] else { return nil }
    view.remove(old)
    return change(old: old, new: nil)
  }

  package func store(in view: inout StoreView, at now: Timestamp) throws(StoreRejection) -> StoreChange {
    let table = view[keyPath: Self.table]
    if let owner = table.nameOwner(blocking: self) { throw .nameTaken(key, by: owner.rawValue) }
    let old = table[id]
    var new = self
    new.meta = Meta(version: view.index, createdAt: old?.meta.createdAt ?? now, updatedAt: now)
    view.set(new)
    return Self.change(old: old, new: new)
  }
}
