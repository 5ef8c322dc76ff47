import ClusterModel
import ClusterStore
import Ingress
import ManagerCore

/// Published names that do not answer.
enum IngressConditions {
  /// Longer than a restart, or a move of the address.
  private static let settlingTime = Duration.seconds(30)

  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let view = inputs.view
    guard view.cluster?.ingress != nil else { return [] }
    return Dictionary(grouping: view.declaredHosts, by: \.service).compactMap { name, hosts in
      guard let service = view.service(named: name) else { return nil }
      var condition =
        brokenRoute(to: service, hosts.filter { !$0.problem.isEmpty }) ?? silence(of: service, hosts, inputs)
      condition?.services = [name]
      return condition
    }
  }

  private static func brokenRoute(to service: ClusterService, _ hosts: [IngressHost]) -> Condition? {
    guard let first = hosts.first else { return nil }
    var condition = Condition(
      "route-broken", .critical, .service(service.spec.name), since: service.meta.updatedAt,
      summary: "the ingress cannot route \(hosts.map(\.name).abridgedList) to service \(service.spec.name)",
      nextStep: "warren ingress list")
    condition.detail = first.problem
    return condition
  }

  private static func silence(of service: ClusterService, _ hosts: [IngressHost], _ inputs: ConditionInputs)
    -> Condition?
  {
    let view = inputs.view
    guard !service.control.isStopped, service.spec.mode.replicas != 0, let host = hosts.first else { return nil }
    var changes = [service.meta.updatedAt]
    let reason: String
    if let problem = view.problem(of: host) {
      reason = problem
      let tasks = [service, view.ingressProxy].compactMap(\.self).flatMap { view.tasks(ofService: $0.id) }
      changes += tasks.map(\.meta.updatedAt)
    } else {
      let holders = AddressProjection.addressNodes(.holding, in: view)
      guard holders.count == 1, let detail = holders[0].description.floatingAddress?.detail, !detail.isEmpty
      else { return nil }
      reason = "on \(holders[0].id), which holds the address, \(detail); see: warren network peers"
      changes.append(holders[0].meta.updatedAt)
    }
    let condition = Condition(
      "name-down", .critical, .service(service.spec.name), since: changes.max() ?? inputs.now,
      summary: "\(hosts.map(\.name).abridgedList) of service \(service.spec.name) does not answer", nextStep: reason)
    return inputs.onsets[condition.id] != nil || condition.since + settlingTime <= inputs.now ? condition : nil
  }
}
