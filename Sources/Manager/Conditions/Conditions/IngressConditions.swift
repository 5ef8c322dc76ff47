import ClusterModel
import ClusterStore
import Ingress
import ManagerCore

/// Reports published host names that do not answer, and an ingress proxy that needs an update.
enum IngressConditions {
  /// How long a name may be down before that is reported. This is longer than a restart or a move of the floating
  /// address takes.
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

  /// Reports a proxy from before 0.6.0. It lacks `update: notify`, so the user is not told about Traefik's security
  /// fixes.
  static func outdatedProxy(_ inputs: ConditionInputs) -> [Condition] {
    guard inputs.view.cluster?.ingress != nil, let proxy = inputs.view.ingressProxy, proxy.spec.imageUpdates == nil
    else { return [] }
    let image = proxy.spec.task.container.image
    let minor = image.wholeMatch(of: #/(.*:v?\d+\.\d+)\.\d+/#).map { String($0.1) } ?? image
    var condition = Condition(
      "proxy-outdated", .warning, .service(IngressProxy.service), since: proxy.meta.updatedAt,
      summary: "the ingress runs \(image), and nothing reports its security fixes",
      nextStep: "warren ingress enable --image \(minor)")
    if IngressStack.withIPv6(proxy.spec.task) != proxy.spec.task {
      condition.detail = "that command also opens the proxy's ports on IPv6"
    }
    condition.services = [IngressProxy.service]
    return [condition]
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
      guard let entrance = entranceThatMisses(service, in: view) else { return nil }
      reason = "the proxy on \(entrance.id) reaches none of its tasks; see: warren network peers --node \(entrance.id)"
      changes.append(entrance.meta.updatedAt)
    }
    // At this point, a task whose status is still "serving" is on a down node, so its real state is unknown.
    let isUncertain =
      view.problem(of: host) != nil && view.tasks(ofService: service.id).contains(where: \.status.isServing)
    let verdict = isUncertain ? "may not answer" : "does not answer"
    let condition = Condition(
      "name-down", .critical, .service(service.spec.name), since: changes.max() ?? inputs.now,
      summary: "\(hosts.map(\.name).abridgedList) of service \(service.spec.name) \(verdict)", nextStep: reason,
      actions: view.idleService(behind: host).map { [SuggestedAction(.tasks, $0)] } ?? [])
    return inputs.onsets[condition.id] != nil || condition.since + settlingTime <= inputs.now ? condition : nil
  }

  /// Returns an entry node that cannot reach the service. The entry nodes are the holders of the floating address or,
  /// if there are none, the nodes that run a proxy.
  private static func entranceThatMisses(_ service: ClusterService, in view: StoreView) -> ClusterNode? {
    func places(of service: ClusterService?) -> Set<NodeID> {
      Set(service.map { view.tasks(ofService: $0.id) }?.filter(\.status.isServing).compactMap(\.nodeID) ?? [])
    }
    let holders = AddressProjection.addressNodes(.holding, in: view)
    let entrances = holders.isEmpty ? places(of: view.ingressProxy).sorted().compactMap(view.node) : holders
    let serving = places(of: service)
    return entrances.first { $0.state == .ready && serving.isSubset(of: $0.reportedFaults.unreachablePeers) }
  }
}
