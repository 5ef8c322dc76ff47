import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// Tracks the remaining tasks of a deleted service, from the events of the task watch.
struct DeletionProgress {
  private var tasks: [String: Warren_V1_Task] = [:]
  /// Whether the watch has sent its initial list of tasks.
  private(set) var isSynced = false

  var count: Int { tasks.count }
  var countText: String { "\(counted(count, "task")) left" }
  var isDone: Bool { isSynced && tasks.isEmpty }

  /// The name and state of the remaining task with the lowest slot.
  var reason: String? {
    tasks.values.min { ($0.slot, $0.id) < ($1.slot, $1.id) }.map { "\($0.displayName) \($0.status.words)" }
  }

  /// Applies a watch event. Returns a line to print if a task that is not up has changed state.
  mutating func apply(_ change: Warren_V1_WatchTasksResponse) -> String? {
    let task = change.task
    switch change.kind {
    case .synced: isSynced = true
    case .removed: tasks[task.id] = nil
    case .updated:
      let old = tasks.updateValue(task, forKey: task.id)
      let isNews = isSynced && !task.status.isUp && old?.status.words != task.status.words
      if isNews { return "\(task.displayName): \(task.status.words)" }
    default: break
    }
    return nil
  }
}
