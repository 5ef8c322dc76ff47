import ClusterModel
import Orchestration

extension Scheduler {
  /// The tasks that one pass changes.
  static func schedule(
    _ tasks: some Sequence<ClusterTask>, nodes: some Sequence<ClusterNode>, now: Timestamp
  ) -> [ClusterTask] {
    placement(of: tasks, nodes: nodes, now: now).changed
  }
}
