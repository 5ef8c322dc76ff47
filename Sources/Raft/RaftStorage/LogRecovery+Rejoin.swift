import ClusterModel
import Raft

extension LogRecovery {
  /// For a manager that has peers: sets its log aside, however damaged, and creates an empty log for a new member of
  /// the same cluster and node. The new member has no configuration, so it neither votes nor campaigns until the leader
  /// has added it as a learner, caught it up and promoted it. The leader removes the old member.
  ///
  /// The manager must not return under its old member ID. Entries were committed with its acknowledgements, and leaders
  /// elected with its votes. A member that has forgotten those could help to elect a leader that lacks committed
  /// entries, or a second leader in the same term.
  ///
  /// After a crash the log is still refused, and this can be run again.
  /// - Parameter identity: the new identity, with a member ID that the cluster has never used.
  /// - Returns: the directory that now holds the old files.
  /// - Throws: `.notFound` without a log; `.failedPrecondition` if the log is in use, belongs to another cluster or
  ///   node or to the only manager, or has a member ID that is not lower than the new one.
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
