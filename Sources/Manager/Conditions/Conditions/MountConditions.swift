import ClusterModel
import ClusterStore
import DataRules
import ManagerCore

/// Reports the nodes on which a shared file system that services use is not mounted, or does not answer.
enum MountConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    let affected = view.volumes.filter { $0.shared?.unavailable.isEmpty == false }
    if affected.isEmpty { return [] }
    let users = view.volumeUsers()
    return view.nodes.filter { $0.state == .ready }.compactMap { node in
      let records = affected.filter { users[$0.id] != nil && $0.shared?.unavailable.contains(node.id) == true }
      let points = Set(records.compactMap { $0.shared?.mounts[node.id]?.point }).sorted()
      guard let first = records.min(by: { $0.id < $1.id }) else { return nil }
      let tasks = view.tasks(using: records).filter { $0.nodeID == node.id && $0.isMeantToRun }
      let services = Set(tasks.map(\.serviceName)).sorted()
      let effect = services.isEmpty ? "no service can move there" : "\(services.abridgedList) cannot use its data"
      var condition = Condition(
        "mount-unavailable", services.isEmpty ? .warning : .critical, .node(node.id), since: inputs.now,
        summary: "on node \(node.id), \(points.abridgedList) is not mounted or does not answer, so \(effect)",
        nextStep: "mount it again, or check its server; to move the services: warren node drain \(node.id); "
          + "if the path is no longer meant to be shared: warren volume release \(first.argument)")
      condition.nodes = [node.id]
      condition.services = services
      return condition
    }
  }
}
