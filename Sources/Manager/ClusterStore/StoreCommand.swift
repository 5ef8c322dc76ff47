import ClusterModel

/// The content of one log entry: a transaction's changes, each with the version that its object is expected to have.
package struct StoreCommand: Sendable {
  package enum Change: Sendable {
    case put(any StoreObject, expected: UInt64)
    case remove(StoreObjectKey, expected: UInt64)
    case check(StoreObjectKey, expected: UInt64)
  }

  var changes: [Change] = []
  var proposedAt: Timestamp
}

extension StoreTransaction {
  var hasChanges: Bool {
    touched.contains { key in
      switch key.kind.objectType.change(of: key.id, from: base, to: view) {
      case .put, .remove: true
      case .check, nil: false
      }
    }
  }

  /// Returns the command to propose. It is empty if nothing changed, since version checks alone need no log entry.
  func command(at now: Timestamp) -> StoreCommand {
    var command = StoreCommand(proposedAt: now)
    var changed = false
    for key in touched {
      guard let change = key.kind.objectType.change(of: key.id, from: base, to: view) else { continue }
      if case .check = change {} else { changed = true }
      command.changes.append(change)
    }
    if !changed { command.changes = [] }
    return command
  }
}

extension StoreObject {
  package static func change(of id: String, from base: StoreView, to view: StoreView) -> StoreCommand.Change? {
    let key = StoreObjectKey(kind: objectKind, id: id)
    let old = base[keyPath: table][ID(id)]
    let expected = old?.meta.version ?? 0
    switch view[keyPath: table][ID(id)] {
    case let new? where new != old: return .put(new, expected: expected)
    case nil where old != nil: return .remove(key, expected: expected)
    // Check the version of an unchanged object too, because the transaction's other changes may depend on it.
    case .some: return .check(key, expected: expected)
    case nil: return nil
    }
  }
}
