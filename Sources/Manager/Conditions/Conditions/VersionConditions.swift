import ClusterModel
import ClusterStore
import ManagerCore

/// Reports the nodes that are older than the previous release.
enum VersionConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    let workers = view.nodes.filter { $0.isOutdated && !$0.holdsLog && $0.state == .ready }
    return outdatedManagers(in: view) + workers.map { pausedWorker($0) }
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

  private static func pausedWorker(_ node: ClusterNode) -> Condition {
    node.warning(
      "node-outdated",
      "is older than \(FeatureLevel.previousRelease), so it gets no new task, and updates of its tasks wait",
      next: "upgrade Warren on \(node.id), by hand or with 'warren cluster upgrade'")
  }
}
