package import ClusterModel
import NIOConcurrencyHelpers

/// What the leader last heard from the two nodes of a group.
package struct ReplicaReport: Sendable {
  var replica: Replica?
  /// The standby's node has answered this leader, so a nil `replica` means that it has none.
  var hasAnswered = false
  /// Why the last copy failed. It may quote rsync.
  package var problem = ""
  var progress: ReplicaStatus.Progress?
  /// Why the standby's node lacks an image of the group's services. It may quote a registry.
  package var imageProblem = ""
}

/// Keeps the reports in the leader's memory, so that a copy costs no write to the log.
package final class ReplicaMonitor: Sendable {
  private struct Entry {
    let primary: NodeID
    let standbyNode: NodeID?
    var report = ReplicaReport()
    /// Runs since the standby's node was asked.
    var asked: Stopwatch?
  }

  private let entries = NIOLockedValueBox<[StandbyGroupID: Entry]>([:])

  package init() {}

  /// Empty on a follower. An age goes on growing while its node does not answer.
  package func reports(now: Timestamp) -> [StandbyGroupID: ReplicaReport] {
    entries.withLockedValue { $0 }.mapValues { entry in
      var report = entry.report
      guard var replica = report.replica else { return report }
      replica.age += entry.asked?.elapsed ?? .zero
      replica.age = replica.age(now: now)
      report.replica = replica
      return report
    }
  }

  /// Forgets other groups, and what the former nodes of these have said.
  func track(_ groups: [StandbyGroup]) {
    entries.withLockedValue { entries in
      let old = exchange(&entries, with: [:])
      for group in groups {
        let isSame = old[group.id].map { $0.primary == group.primary && $0.standbyNode == group.standbyNode } == true
        entries[group.id] = isSame ? old[group.id] : Entry(primary: group.primary, standbyNode: group.standbyNode)
      }
    }
  }

  /// A node is believed only about its own side of its own groups.
  func record(_ statuses: [ReplicaStatus], from node: NodeID, asked: Stopwatch) {
    entries.withLockedValue { entries in
      for (id, var entry) in entries {
        let status = statuses.first { $0.group == id.rawValue }
        if node == entry.primary {
          entry.report.problem = status?.problem.clipped(toBytes: 700) ?? ""
          entry.report.progress = status?.progress
        } else if node == entry.standbyNode {
          entry.report.replica = status?.replica
          entry.report.hasAnswered = true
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
