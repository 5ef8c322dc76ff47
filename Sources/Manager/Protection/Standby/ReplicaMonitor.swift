package import ClusterModel
import NIOConcurrencyHelpers

/// What the leader last heard from a standby group's primary and standby node.
package struct ReplicaReport: Sendable {
  package var replica: Replica?
  /// Whether the standby's node has answered this leader. If so, a nil `replica` means that the node has no copy.
  package var hasAnswered = false
  /// The copy on the node that used to have the group's standby.
  var formerReplica: Replica?
  /// The directories that the primary cannot write to; nil until it has answered this leader.
  var unwritableDataIDs: Set<String>?
  package var isStandbyUnwritable = false
  package var verification = ReplicaVerification()
  var isOutOfRoom = false
  /// Why the last copy failed. The text may quote rsync.
  package var problem = ""
  var progress: ReplicaStatus.Progress?
  /// How long the writing containers were paused during the last copy.
  package var frozenFor = Duration.zero
  /// Why the standby's node lacks an image of the group's services. The text may quote a registry.
  package var imageProblem = ""
  /// See `ReplicaStatus.walProblem`.
  var walProblem = ""
  package var walDetail = ""
  /// See `ReplicaStatus.roundTrip`.
  var roundTrip: Duration?
  /// See `ReplicaStatus.asyncReason`.
  var asyncReason = ""
  package var notKept: [String] = []
}

/// Keeps the nodes' replication reports in the leader's memory, so that replication causes no Raft writes.
package final class ReplicaMonitor: Sendable {
  private struct Entry {
    let primary: NodeID
    let standbyNode: NodeID?
    var formerStandby: NodeID?
    var report = ReplicaReport()
    /// Measures the time since the standby's node was asked.
    var asked: Stopwatch?

    init(_ group: StandbyGroup) {
      primary = group.primary
      standbyNode = group.standbyNode
    }

    func isAbout(_ group: StandbyGroup) -> Bool { primary == group.primary && standbyNode == group.standbyNode }
  }

  private let entries = NIOLockedValueBox<[StandbyGroupID: Entry]>([:])

  package init() {}

  /// Returns the latest reports; empty on a follower. A copy's age includes the time since its node last answered.
  /// - Parameter groups: the current groups. If a group's nodes have changed, its old report is discarded.
  package func reports(
    of groups: some Sequence<StandbyGroup>, now: Timestamp
  ) -> [StandbyGroupID: ReplicaReport] {
    var entries = entries.withLockedValue { $0 }
    for group in groups where entries[group.id]?.isAbout(group) == false { entries[group.id] = Entry(group) }
    return entries.mapValues { entry in
      var report = entry.report
      guard var replica = report.replica else { return report }
      let reported = replica.age
      replica.age += entry.asked?.elapsed ?? .zero
      replica.age = replica.age(now: now)
      replica.walAge = replica.walAge.map { $0 + (replica.age - reported) }
      report.replica = replica
      return report
    }
  }

  /// Sets the groups to track. Discards reports from nodes that no longer have the same role in a group.
  func track(_ groups: [StandbyGroup]) {
    entries.withLockedValue { entries in
      let old = exchange(&entries, with: [:])
      for group in groups {
        var entry = old[group.id].flatMap { $0.isAbout(group) ? $0 : nil } ?? Entry(group)
        if entry.formerStandby != group.formerStandby { entry.report.formerReplica = nil }
        entry.formerStandby = group.formerStandby
        entries[group.id] = entry
      }
    }
  }

  /// Stores a node's report. A node can update only the groups that it belongs to, and only the fields of its role.
  func record(_ statuses: [ReplicaStatus], from node: NodeID, asked: Stopwatch) {
    entries.withLockedValue { entries in
      for (id, var entry) in entries {
        let status = statuses.first { $0.group == id.rawValue }
        if node == entry.primary {
          entry.report.problem = status?.problem.clipped(toBytes: 700) ?? ""
          entry.report.progress = status?.progress
          entry.report.frozenFor = status?.frozenFor ?? .zero
          entry.report.isOutOfRoom = status?.isOutOfRoom == true
          entry.report.verification = status?.verification ?? ReplicaVerification()
          entry.report.unwritableDataIDs = status?.unwritableDataIDs
          entry.report.roundTrip = status?.roundTrip
          entry.report.asyncReason = status?.asyncReason ?? ""
          entry.report.notKept = status?.notKept ?? []
        } else if node == entry.formerStandby {
          entry.report.formerReplica = status?.replica
        } else if node == entry.standbyNode {
          entry.report.replica = status?.replica
          entry.report.hasAnswered = true
          entry.report.isStandbyUnwritable = status?.unwritableDataIDs.isEmpty == false
          entry.report.walProblem = status?.walProblem ?? ""
          entry.report.walDetail = status?.walDetail ?? ""
          entry.asked = asked
        }
        entries[id] = entry
      }
    }
  }

  func record(imageProblem: String, of group: StandbyGroupID) {
    entries.withLockedValue { $0[group]?.report.imageProblem = imageProblem.clipped(toBytes: 700) }
  }
}
