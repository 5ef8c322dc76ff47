import ClusterModel
import ClusterStore
import Ingress
import ManagerCore

/// Host names without a working route. The proxy's own faults are those of any service.
enum IngressConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    guard view.cluster?.ingress != nil else { return [] }
    let broken = Dictionary(grouping: view.declaredHosts.filter { !$0.problem.isEmpty }, by: \.service)
    return broken.map { name, hosts in
      var condition = Condition(
        "route-broken", .warning, .service(name), since: view.service(named: name)?.meta.updatedAt ?? inputs.now,
        summary: "the ingress cannot route \(hosts.map(\.name).abridgedList) to service \(name)",
        nextStep: "warren ingress list")
      condition.detail = hosts.first?.problem ?? ""
      condition.services = [name]
      return condition
    }
  }
}
