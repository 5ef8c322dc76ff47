import ClusterModel

/// Upgrades host-path records from 0.3.0 and 0.4.0, by deriving their `keys` from the services that last used them.
enum LegacyClaims {
  static func withKeys(_ records: [ClusterVolume]) -> [ClusterVolume] {
    guard records.contains(where: { $0.isPath && $0.keys == nil }) else { return records }
    let paths = PathRecords(records)
    return records.map { record in
      guard record.isPath, record.keys == nil else { return record }
      let rivals = paths[record.path].filter { $0.nodeID != record.nodeID }
      var converted = record
      converted.keys = [:]
      for user in record.lastUsers {
        guard let key = key(of: user, in: record.path, beside: rivals) else { continue }
        // Two records, one absolute and one relative, may name the same directory. Give the key only to the first.
        let isTaken = paths[record.path].contains { $0.keys?[key] != nil }
        let first = paths[record.path].first { other in
          other.nodeID == record.nodeID
            && other.lastUsers.contains { Self.key(of: $0, in: record.path, beside: rivals) == key }
        }
        if !isTaken, first?.id == record.id { converted.keys?[key] = record.usedAt ?? .epoch }
      }
      return converted
    }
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
