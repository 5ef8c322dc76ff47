package import ClusterModel
package import ClusterStore
import ManagerCore

extension StoreView {
  package var ingressProxy: ClusterService? {
    service(named: IngressProxy.service).flatMap { $0.spec.isIngressProxy && !$0.deleting ? $0 : nil }
  }

  /// The nodes with a proxy task that has not ended.
  package var ingressNodes: Set<NodeID> {
    guard let proxy = ingressProxy else { return [] }
    return Set(placedTasks(of: proxy).compactMap(\.nodeID))
  }

  /// The ingress settings. The image, constraints and trusted proxies are read from the proxy service, because a
  /// rollback may have changed them.
  package var ingressSettings: IngressSettings? {
    guard var settings = cluster?.ingress else { return nil }
    guard let task = ingressProxy?.spec.task else { return settings }
    settings.image = task.container.image
    settings.constraints = task.placement.constraints
    settings.trustedProxies = IngressStack.trustedProxies(in: task.container.args)
    return settings
  }

  /// The names that need a certificate: those of `declaredHosts` that have a route. Empty while the ingress is off.
  package var ingressHosts: [IngressHost] { cluster?.ingress == nil ? [] : declaredHosts.filter(\.needsCertificate) }

  /// One entry for each host name and service, sorted.
  package var declaredHosts: [IngressHost] { IngressHost.list(publishedServices) }

  /// The services that the ingress routes to, sorted by name. Traefik labels are ignored while the ingress is off. If
  /// the user's own Traefik can reach a service, the ingress uses only the labels for the service's `https` names.
  var publishedServices: [PublishedService] {
    let proxy = cluster?.ingress == nil ? nil : ingressProxy
    let entryPoints = proxy?.spec.task.container.entryPoints ?? []
    let foreign = servicesOfOtherTraefiks
    return services.compactMap { service in
      if service.deleting { return nil }
      let https = service.spec.https
      var labels = proxy == nil ? nil : TraefikLabels(service.spec.labels, https: https, entryPoints: entryPoints)
      if foreign[service.spec.name] != nil {
        if service.spec.publishedNames.isEmpty { return nil }
        labels?.keepRouters(for: https)
      }
      if labels == nil, service.spec.publishedNames.isEmpty { return nil }
      return PublishedService(service, labels: labels, in: self)
    }.sorted(on: \.name)
  }

  /// Maps each service with Traefik labels to a user's own Traefik that can reach it. Empty while the ingress is off.
  var servicesOfOtherTraefiks: [String: String] {
    let others = cluster?.ingress == nil ? [] : services.map(\.spec).filter(\.isOtherTraefik)
    if others.isEmpty { return [:] }
    var result: [String: String] = [:]
    for spec in services.map(\.spec) where TraefikLabels(spec.labels, https: spec.https, entryPoints: []) != nil {
      let networks = Set((service(named: spec.task.networkOf)?.spec ?? spec).task.memberships.map(\.name))
      // A Traefik in the host's network reaches the tasks of all networks.
      let near = others.filter {
        $0.task.network == .host || !networks.isDisjoint(with: $0.task.memberships.map(\.name))
      }
      result[spec.name] = near.map(\.name).min()
    }
    return result
  }

  /// What is wrong with the ingress as a whole.
  package var ingressProblems: [String] {
    guard cluster?.ingress != nil, let proxy = ingressProxy else { return [IngressHost.offProblem] }
    let tasks = wantedTasks(of: proxy)
    let nodes = workers(matching: proxy.spec.task.placement.constraints).filter { $0.availability == .active }
    if nodes.isEmpty { return ["no active worker meets the proxy's constraints; see: warren ingress config"] }
    let faults = nodes.compactMap { node -> String? in
      let own = tasks.filter { $0.nodeID == node.id }
      if node.state != .ready { return "node \(node.id) is \(node.state), so its proxy is off or has old routes" }
      if own.contains(where: \.status.isServing) { return nil }
      if let reason = node.outdatedReason { return "the proxy on node \(node.id) is not ready; \(reason)" }
      let reason = own.map(\.status.message).first { !$0.isEmpty } ?? "see: warren service ps \(proxy.spec.name)"
      return "the proxy on node \(node.id) is not ready; \(reason)"
    }
    let left = Dictionary(grouping: servicesOfOtherTraefiks, by: \.value).map {
      "the labels of \($0.value.map(\.key).abridgedList) are left to the Traefik of service \($0.key)"
    }
    return faults + left.sorted()
  }

  /// Why requests for the host name fail, or nil. Certificate problems are not included.
  package func problem(of host: IngressHost) -> String? {
    guard cluster?.ingress != nil, ingressProxy != nil else { return IngressHost.offProblem }
    if !host.problem.isEmpty { return host.problem }
    return idleService(behind: host).map { "service \($0) has no ready task; see: warren service ps \($0)" }
  }

  /// The name of the proxy or of the host's service, if one of them has no ready task.
  package func idleService(behind host: IngressHost) -> String? {
    [ingressProxy, service(named: host.service)].compactMap(\.self).first { service in
      !tasks(ofService: service.id).contains { $0.status.isServing && $0.nodeID.flatMap(node)?.state == .ready }
    }?.spec.name
  }

  package func workers(matching constraints: [String]) -> [ClusterNode] {
    let parsed = constraints.compactMap { try? Constraint(parsing: $0) }
    return nodes.filter { node in node.isWorker && parsed.allSatisfy { $0.matches(node) } }
      .sorted(on: \.id)
  }
}

extension ServiceSpec {
  /// Whether the service appears to be a Traefik that the user deployed, rather than the ingress. Only an administrator
  /// can attach such a service to another stack's network, because that grants new access.
  package var isOtherTraefik: Bool {
    if isIngressProxy { return false }
    let container = task.container
    let name = container.image.split(separator: "/").last?.prefix { $0 != ":" && $0 != "@" } ?? ""
    if name == "traefik" || task.usesDockerAPI && name.contains("traefik") { return true }
    return container.args.contains { $0.hasPrefix("--providers.docker") || $0.hasPrefix("--providers.swarm") }
      || container.env.contains { $0.hasPrefix("TRAEFIK_PROVIDERS_") }
      || (container.mounts.map(\.target) + container.configs.map(\.target)).contains { $0.hasPrefix("/etc/traefik") }
  }
}

extension ContainerSpec {
  /// The entry points that Traefik's arguments define, including any that a user has added.
  fileprivate var entryPoints: Set<String> {
    let keys = args.map { $0.lowercased().split(separator: ".") }
    return Set(keys.filter { $0.count > 2 && $0[0] == "--entrypoints" }.map { String($0[1]) })
  }
}
