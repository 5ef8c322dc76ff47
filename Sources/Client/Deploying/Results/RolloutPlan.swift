package import ClusterModel
import WarrenAPI

/// Predicts the effect of a service update for `--plan`, by applying the update to a copy of the service.
package struct RolloutPlan {
  private let old: ClusterService
  /// The service as it would be after the update.
  package let new: ClusterService

  package init(of service: ClusterService, to spec: ServiceSpec, force: Bool, at time: Timestamp = .epoch) {
    old = service
    var changed = service
    changed.spec = spec
    changed.spec.task = service.spec.task
    changed.update(to: spec.task, force: force, at: time)
    new = changed
  }

  package func text(tasks: [ClusterTask], showingValues: Bool = false) throws -> String {
    let tasks = tasks.filter { $0.run == nil }
    var lines = try SpecFields.differences(old.spec, new.spec).map { $0.text(showingValues: showingValues) }
    if lines.isEmpty { lines = ["Nothing of \(old.spec.name) changes."] }
    let allows = new.spec.task.container.allowNewPrivileges
    if allows != old.spec.task.container.allowNewPrivileges {
      lines.append("Set-uid programs such as sudo would \(allows ? "now" : "no longer") gain privileges.")
    }
    let replaced = tasks.filter { $0.desiredState == .running && $0.revision != new.revision }.sorted {
      ($0.slot, $0.id) < ($1.slot, $1.id)
    }
    if new.revision == old.revision || replaced.isEmpty {
      lines.append("No task would be replaced.")
    } else {
      lines.append(
        Self.words(for: Set(replaced.map(\.displayName)).count, new, replacing: old.spec.task, tasks: replaced))
      for task in replaced {
        lines.append(
          "  \(task.displayName)  \(task.nodeID?.rawValue ?? "-")  revision \(task.revision) → \(new.revision)")
      }
    }
    if let (before, after) = Self.replicas(old, new) {
      lines.append(after > before ? "\(after - before) would be added." : "\(before - after) would be stopped.")
    }
    return lines.map { $0 + "\n" }.joined()
  }

  /// Describes how the update would replace the tasks, such as "3 tasks would be replaced, 1 at a time, stop-first:".
  private static func words(
    for slots: Int, _ service: ClusterService, replacing old: TaskSpec, tasks replaced: [ClusterTask]
  ) -> String {
    let tasks = counted(slots, "task")
    if service.rollout?.isBlueGreen == true {
      return "\(tasks) would start beside the old ones, and take over with 'warren service promote':"
    }
    let (order, reason) = service.spec.order(
      of: service.spec.update, replacing: [old], anonymousVolume: replaced.flatMap(\.status.anonymousVolumes).first,
      isScript: service.isScript)
    let share = service.rollout?.share(of: slots).map { ", \($0) of them until 'warren service promote'" } ?? ""
    return "\(tasks) would be replaced\(share), \(min(slots, service.spec.update.slotsAtOnce(of: slots))) at a time, "
      + (order == .startFirst ? "start-first" : "stop-first") + (reason.map { " because \($0)" } ?? "") + ":"
  }

  private static func replicas(_ old: ClusterService, _ new: ClusterService) -> (Int, Int)? {
    guard let before = old.spec.mode.replicas, let after = new.spec.mode.replicas, before != after else { return nil }
    return (before, after)
  }
}
