import ClusterModel
import ClusterStore
import Orchestration

/// Upgrades host-path records from 0.3.0 and 0.4.0, by deriving their `keys` from the services that last used them.
enum LegacyClaims {
  static func steps(in view: StoreView) -> [Migration.Step] {
    view.volumes.filter { $0.isPath && $0.keys == nil }.sorted(on: \.id).map { old in
      Migration.Step(old.placeText) { transaction in
        guard var record = transaction.view.volume(old.id), record.keys == nil else { return }
        let records = PathRecords(transaction.view.volumes.filter { $0.path == record.path })[record.path]
        record.keys = keys(of: record, among: records)
        try transaction.put(record)
      }
    }
  }

  /// - Parameter records: the records of the same path, on all nodes.
  private static func keys(of record: ClusterVolume, among records: [ClusterVolume]) -> [DataKey: Timestamp] {
    let rivals = records.filter { $0.nodeID != record.nodeID }
    var keys: [DataKey: Timestamp] = [:]
    for user in record.lastUsers {
      guard let key = key(of: user, in: record.path, beside: rivals) else { continue }
      // Two records, one absolute and one relative, may name the same directory. Give the key only to the first.
      let isTaken = records.contains { $0.keys?[key] != nil }
      let first = records.first { other in
        other.nodeID == record.nodeID
          && other.lastUsers.contains { Self.key(of: $0, in: record.path, beside: rivals) == key }
      }
      if !isTaken, first?.id == record.id { keys[key] = record.usedAt ?? .epoch }
    }
    return keys
  }

  /// The key under which `user` mounts `path`. Nil if `user` has mounted the path on several nodes, which happens with
  /// read-only mounts, global services, and slots that are waiting for the operator to choose a node.
  private static func key(of user: ClusterVolume.User, in path: String, beside rivals: [ClusterVolume]) -> DataKey? {
    let slot = max(user.slot, 1)
    if rivals.contains(where: { $0.hasUser(user.service, slot: user.slot) || $0.hasUser(user.service, slot: slot) }) {
      return nil
    }
    let isSplit = rivals.flatMap(\.lastUsers).contains { $0.stack == user.stack && $0.slot <= 1 }
    let isOfStack = slot == 1 && !user.stack.isEmpty && !isSplit
    return isOfStack ? .path(path, ofStack: user.stack) : .path(path, ofService: user.service, slot: slot)
  }
}
