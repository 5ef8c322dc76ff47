import ClusterModel
import Raft

extension LogRecovery {
  /// Moves a manager's damaged log aside, and creates an empty log so that the node rejoins its cluster as a new Raft
  /// member. The new member neither votes nor campaigns until the leader has added it as a learner, sent it the log and
  /// promoted it. The leader also removes the old member.
  ///
  /// The old member ID must not be reused, because the member has forgotten its votes and acknowledgements. Under that
  /// ID it could help to elect a leader that lacks committed entries, or a second leader in the same term.
  ///
  /// After a crash, the log still fails to open, and this method can be called again.
  /// - Parameter identity: the new identity, with a member ID that the cluster has never used.
  /// - Returns: the directory that now holds the old files.
  /// - Throws: `.notFound` if there is no log. `.failedPrecondition` if the log is in use, if it belongs to another
  ///   cluster or node, if this is the only manager, or if the new member ID is not higher than the old ID.
  package func rejoin(as identity: LogIdentity) throws -> String {
    guard LogDatabase.exists(dataDirectory: location.dataDirectory) else {
      throw WarrenError(.notFound, "\(location.dataDirectory) holds no cluster's log: there is nothing to replace")
    }
    let lock = try location.lock()
    defer { lock.release() }
    try undoInterrupted()
    if let (old, configuration) = try? readCopy({
      (try LogSchema.readIdentity($0, location), try? LogSnapshotInfo.read($0, location).configuration)
    }) {
      try check(identity, against: old)
      if configuration == old.alone {
        throw WarrenError(
          .failedPrecondition,
          "The log in \(location.directory) is that of the only manager: there is no other copy of it. See: \(location.recoverCommand)"
        )
      }
    }
    let beginning = LogSnapshotInfo(index: 0, term: 0, configuration: ConfigurationState(), size: 0)
    try location.translating {
      try LogSchema.build(in: location.unfinished, identity: identity, snapshot: beginning) { _ in }
    }
    return try replace()
  }

  private func check(_ new: LogIdentity, against old: LogIdentity) throws {
    guard (new.clusterID, new.nodeID) == (old.clusterID, old.nodeID) else {
      throw WarrenError(
        .failedPrecondition,
        "The log in \(location.directory) is that of node \(old.nodeID) in cluster \(old.clusterID), not of \(new.nodeID) in \(new.clusterID)"
      )
    }
    guard new.memberID > old.memberID else {
      throw WarrenError(
        .failedPrecondition, "Member \(old.memberID) cannot rejoin as \(new.memberID): member numbers are never reused")
    }
  }
}
