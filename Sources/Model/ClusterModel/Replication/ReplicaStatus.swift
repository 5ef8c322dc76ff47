/// One node's report on the copying of one standby group.
package struct ReplicaStatus: Hashable, Sendable {
  package struct Progress: Hashable, Sendable {
    package var doneBytes: Int64
    package var totalBytes: Int64

    package init(doneBytes: Int64, totalBytes: Int64) {
      self.doneBytes = doneBytes
      self.totalBytes = totalBytes
    }
  }

  package var group: String
  /// Reported by the standby's node, once it has a complete copy.
  package var replica: Replica?
  /// Reported by the primary: why the last copy failed, on either node. Empty after a success.
  package var problem = ""
  /// Reported by the primary while it is sending.
  package var progress: Progress?
  /// Reported by the primary: how long the last sync paused the containers that write to the data.
  package var frozenFor = Duration.zero
  /// Reported by the primary: whether `problem` is a lack of disk space on either node.
  package var isOutOfRoom = false
  /// Reported by the primary.
  package var verification = ReplicaVerification()
  /// Reported by either node: the ids of the data directories on a file system that is read-only or has shut down.
  package var unwritableDataIDs: Set<String> = []
  /// Reported by the standby's node: why the database's log does not stream, and the cure. Quotes no other program.
  package var walProblem = ""
  /// What PostgreSQL's programs have said about `walProblem`.
  package var walDetail = ""
  /// Reported by the primary: the shortest round trip to the standby's node that its daemon has seen.
  package var roundTrip: Duration?
  /// Reported by the primary: why its commits do not wait for the standby server, and the cure.
  package var asyncReason = ""
  /// Reported by the primary: what a failover to the standby server would not keep.
  package var notKept: [String] = []

  package init(group: String) { self.group = group }
}
