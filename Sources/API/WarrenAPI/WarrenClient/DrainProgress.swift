import ClusterModel
import WarrenProto

/// Tracks which tasks are still on a draining node. It does no I/O: the caller passes in the task changes.
package struct DrainProgress: Sendable {
  let node: String
  private(set) var isSynced = false
  package private(set) var most = 0
  private var here: [String: Warren_V1_Task] = [:]
  /// The cluster's unscheduled tasks. They can explain a stuck drain, since a task may stay until it is replaced.
  private var waiting: [String: Warren_V1_Task] = [:]

  init(node: String) { self.node = node }

  mutating func apply(_ change: Warren_V1_WatchTasksResponse) {
    let task = change.task
    switch change.kind {
    case .synced: isSynced = true
    case .removed: (here[task.id], waiting[task.id]) = (nil, nil)
    case .updated:
      let isPending = task.status.state == .pending
      // A task on shared storage is pinned until the managers stop it, to move it with the other writers.
      let stays = task.isPinned && task.desiredState == .running
      here[task.id] = task.nodeID == node && !isPending && !task.status.state.isTerminal && !stays ? task : nil
      waiting[task.id] = isPending ? task : nil
      most = max(most, here.count)
    default: break
    }
  }

  package var left: Int { here.count }
  /// The progress in words, such as `2 tasks left`.
  package var summary: String { "\(counted(left, "task")) left" }
  var isDone: Bool { isSynced && here.isEmpty }

  /// Why the drain is not finished: a line for each replacement task that cannot be placed.
  package var reasons: [String] {
    let slots = Set(here.values.map(\.displayName))
    return waiting.values.filter { slots.contains($0.displayName) }.sorted(on: \.displayName).map {
      "\($0.displayName) \($0.status.words)"
    }
  }
}
