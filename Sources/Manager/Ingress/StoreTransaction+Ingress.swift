package import ClusterModel
package import ClusterStore

extension StoreTransaction {
  /// Checks what changed services ask of the ingress. Call it after all are stored, so that a name may move.
  /// - Returns: a warning for each of their host names that will not be served.
  /// - Throws: `alreadyExists` for a new claim to what another service has.
  package mutating func claimHosts(of ids: [ServiceID]) throws -> [Finding] {
    try requireIngressProxy()
    let lost = hostsLostToOtherTraefiks()
    guard ids.contains(where: { view.service($0)?.spec.mayBePublished == true }) else { return lost }
    let published = view.publishedServices
    let changed = published.filter { ids.contains($0.service.id) }
    let before = base.publishedServices
    for service in changed {
      let old = before.first { $0.service.id == service.service.id }
      if old?.service.spec.https != service.service.spec.https || old?.portProblem == nil { try service.requirePort() }
      try claim(service.claims.subtracting(old?.claims ?? []), for: service.name, among: published)
    }
    let names = Set(changed.map(\.name))
    let broken = IngressHost.list(published).filter { names.contains($0.service) }.compactMap { host in
      view.cluster?.ingress == nil ? host.finding(IngressHost.offProblem) : host.finding(host.problem)
    }
    return lost + broken
  }

  private func hostsLostToOtherTraefiks() -> [Finding] {
    let others = view.servicesOfOtherTraefiks
    if others.isEmpty { return [] }
    let kept = Set(view.declaredHosts.map(\.id))
    return base.declaredHosts.filter { $0.isFromLabels && !kept.contains($0.id) }.compactMap { host in
      others[host.service].flatMap { host.finding("its labels are now left to the Traefik of service \($0)") }
    }
  }

  /// Refuses a change that would leave the ingress on without a working proxy.
  package func requireIngressProxy() throws(WarrenError) {
    let arguments = view.ingressProxy?.spec.task.container.args ?? []
    if let redirection = arguments.first(where: { $0.lowercased().hasPrefix("--entrypoints.web.http.redirections") }) {
      throw .invalid(
        "the proxy cannot have \(redirection.quoted)", "that would also redirect its health check",
        "remove it, since HTTP redirects to HTTPS already")
    }
    guard view.cluster?.ingress != nil, base.ingressProxy != nil, view.ingressProxy == nil else { return }
    throw WarrenError(
      .failedPrecondition,
      "the ingress needs service \(IngressProxy.service) and its argument \(IngressProxy.fileProviderArgument); "
        + "nothing was changed; to remove the proxy, run 'warren ingress disable'")
  }

  /// Refuses another project that has the name of the ingress's stack. `ingress disable` would delete it.
  func checkDeploy(ofStack name: String?, specs: [ServiceSpec]) throws(WarrenError) {
    guard name == IngressProxy.stack, view.cluster?.ingress != nil else { return }
    if specs.contains(where: \.task.isIngressProxy) { return }
    throw WarrenError(
      .alreadyExists,
      "stack \(IngressProxy.stack) is the ingress, and this deploy lacks its proxy; nothing was changed; "
        + "choose another name, or start from 'warren ingress config'")
  }

  /// - Returns: the deletion of its stack; nil when there is none.
  package mutating func disableIngress() throws -> OperationID? {
    if view.ingressProxy != nil { return try StackOperations.startDeletion(of: IngressProxy.stack, in: &self) }
    try setIngress(nil)
    return view.unfinishedOperation(.deleteStack, of: IngressProxy.stack)?.id
  }

  mutating func setIngress(_ settings: IngressSettings?) throws {
    if settings != nil { try raiseFeatureLevel(to: .availability) }
    guard var cluster = view.cluster else { return }
    cluster.ingress = settings
    try put(cluster)
  }

  private mutating func claim(
    _ claims: Set<PublishedService.Claim>, for name: String, among published: [PublishedService]
  ) throws {
    guard !claims.isEmpty, var cluster = view.cluster else { return }
    for other in published where other.name != name {
      guard let taken = other.claims.filter({ claims.contains(where: $0.conflicts) }).min() else { continue }
      throw WarrenError(
        .alreadyExists,
        "service \(name) cannot have \(taken), because service \(other.name) has it; nothing was changed; "
          + "remove it there, or choose another name")
    }
    cluster.hostClaims += 1
    try put(cluster)
  }
}

extension IngressHost {
  func finding(_ problem: String) -> Finding? {
    if problem.isEmpty { return nil }
    return Finding(.notPublished, ObjectName(.service, service), text: "\(name) is not served: \(problem)")
  }
}

extension PublishedService {
  /// The ports of an image are known only later. A problem with those is a condition.
  fileprivate func requirePort() throws(WarrenError) {
    guard service.spec.task.declaredHTTPPorts != nil, let portProblem,
      let host = names.first(where: { $0.port == 0 })?.host
    else { return }
    throw .invalid("https \(host) of service \(name) needs a port", portProblem, "write \(host):PORT")
  }
}
