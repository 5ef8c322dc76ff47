import ClusterModel
import ClusterStore
import ManagerCore

/// Reports the nodes that are older than the previous release.
enum VersionConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    let workers = view.nodes.filter { $0.isOutdated && !$0.holdsLog && $0.state == .ready }
    return outdatedManagers(in: view) + workers.map { pausedWorker($0, in: view) }
  }

  private static func outdatedManagers(in view: StoreView) -> [Condition] {
    let outdated = view.outdatedManagers
    guard let first = outdated.first, let cluster = view.cluster else { return [] }
    var condition = Condition(
      "manager-outdated", .critical, .cluster, since: cluster.meta.updatedAt,
      summary: "nothing can be stored or rescheduled while a manager is older than \(FeatureLevel.previousRelease): "
        + "\(outdated.abridgedList); containers keep running",
      nextStep: "upgrade and start Warren there; for a manager that is gone for good: warren node remove \(first)")
    condition.nodes = outdated
    return [condition]
  }

  private static func pausedWorker(_ node: ClusterNode, in view: StoreView) -> Condition {
    let behind = view.tasks(onNode: node.id).filter {
      $0.isMeantToRun && $0.run == nil && view.service($0.serviceID)?.revision != $0.revision
    }
    let waiting = behind.isEmpty ? "" : ": \(behind.map(\.displayName).sorted().abridgedList)"
    return node.warning(
      "node-outdated",
      "is older than \(FeatureLevel.previousRelease), so it gets no new task, and updates of its tasks wait\(waiting)",
      next: "upgrade Warren on \(node.id), by hand or with 'warren cluster upgrade'")
  }
}
