package import ClusterModel
package import ClusterStore

/// Validates deploys against the ingress's settings, and stores those settings.
package enum IngressRules {
  /// Checks the host names of changed services. Call this after all the services are stored, so that a host name can
  /// move from one service to another.
  /// - Returns: a warning for each of their host names that will not be served.
  /// - Throws: `alreadyExists` if a service newly claims another service's host name or Traefik definition.
  package static func claimHosts(of ids: [ServiceID], in transaction: inout StoreTransaction) throws -> [Finding] {
    try requireIngressProxy(in: transaction)
    let lost = hostsLostToOtherTraefiks(in: transaction)
    guard ids.contains(where: { transaction.view.service($0)?.spec.mayBePublished == true }) else { return lost }
    let published = transaction.view.publishedServices
    let changed = published.filter { ids.contains($0.service.id) }
    let before = transaction.base.publishedServices
    for service in changed {
      let old = before.first { $0.service.id == service.service.id }
      if old?.service.spec.publishedNames != service.service.spec.publishedNames || old?.portProblem == nil {
        try service.requirePort()
      }
      try claim(service.claims.subtracting(old?.claims ?? []), for: service.name, among: published, in: &transaction)
    }
    let names = Set(changed.map(\.name))
    let hosts = IngressHost.list(published).filter { names.contains($0.service) }
    let broken = hosts.compactMap { host in
      transaction.view.cluster?.ingress == nil ? host.finding(IngressHost.offProblem) : host.finding(host.problem)
    }
    return lost + broken + hostsThatChangeTheRoot(hosts, in: transaction.view)
  }

  /// Warns of host names that require a new root certificate, which the user must then install on each device.
  private static func hostsThatChangeTheRoot(_ hosts: [IngressHost], in view: StoreView) -> [Finding] {
    guard let listed = view.cluster?.privateAuthority?.singleLabels else { return [] }
    let coverage = CertificateCoverage(view.certificates)
    return hosts.filter { $0.needsCertificate && PrivateIssuer.mustList($0.name) && !listed.contains($0.name) }
      .filter { coverage.responsible(for: $0.name) == nil }.map { host in
        let text =
          "\(host.name) has no dot, so the cluster makes a new root certificate for it; install that on each device "
          + "('warren certificate ca'), or use a name such as \(host.name).lan"
        return Finding(.notPublished, ObjectName(.service, host.service), text: text)
      }
  }

  private static func hostsLostToOtherTraefiks(in transaction: StoreTransaction) -> [Finding] {
    let others = transaction.view.servicesOfOtherTraefiks
    if others.isEmpty { return [] }
    let kept = Set(transaction.view.declaredHosts.map(\.id))
    return transaction.base.declaredHosts.filter { $0.isFromLabels && !kept.contains($0.id) }.compactMap { host in
      others[host.service].flatMap { host.finding("its labels are now left to the Traefik of service \($0)") }
    }
  }

  /// Refuses a change that would leave the ingress on without a working proxy.
  package static func requireIngressProxy(in transaction: StoreTransaction) throws(WarrenError) {
    let view = transaction.view
    let arguments = view.ingressProxy?.spec.task.container.args ?? []
    if let redirection = arguments.first(where: { $0.lowercased().hasPrefix("--entrypoints.web.http.redirections") }) {
      throw .invalid(
        "the proxy cannot have \(redirection.quoted)", "that would also redirect its health check",
        "remove it, since HTTP redirects to HTTPS already")
    }
    guard view.cluster?.ingress != nil, transaction.base.ingressProxy != nil, view.ingressProxy == nil else { return }
    throw WarrenError(
      .failedPrecondition,
      "the ingress needs service \(IngressProxy.service) and its argument \(IngressProxy.fileProviderArgument); "
        + "nothing was changed; to remove the proxy, run 'warren ingress disable'")
  }

  /// Refuses to deploy an unrelated project under the ingress's stack name, since `ingress disable` would delete it.
  package static func checkDeploy(ofStack name: String?, specs: [ServiceSpec], in view: StoreView) throws(WarrenError) {
    guard name == IngressProxy.stack, view.cluster?.ingress != nil else { return }
    if specs.contains(where: \.isIngressProxy) { return }
    throw WarrenError(
      .alreadyExists,
      "stack \(IngressProxy.stack) is the ingress, and this deploy lacks its proxy; nothing was changed; "
        + "choose another name, or start from 'warren ingress config'")
  }

  package static func setIngress(_ settings: IngressSettings?, in transaction: inout StoreTransaction) throws {
    guard var cluster = transaction.view.cluster else { return }
    cluster.ingress = settings
    try transaction.put(cluster)
  }

  private static func claim(
    _ claims: Set<PublishedService.Claim>, for name: String, among published: [PublishedService],
    in transaction: inout StoreTransaction
  ) throws {
    guard !claims.isEmpty, var cluster = transaction.view.cluster else { return }
    for other in published where other.name != name {
      guard let taken = other.claims.filter({ claims.contains(where: $0.conflicts) }).min() else { continue }
      throw WarrenError(
        .alreadyExists,
        "service \(name) cannot have \(taken), because service \(other.name) has it; nothing was changed; "
          + "remove it there, or choose another name")
    }
    cluster.hostClaims += 1
    try transaction.put(cluster)
  }
}

extension IngressHost {
  package func finding(_ problem: String) -> Finding? {
    if problem.isEmpty { return nil }
    return Finding(.notPublished, ObjectName(.service, service), text: "\(name) is not served: \(problem)")
  }
}

extension PublishedService {
  /// Refuses a host name without a port if the spec declares several HTTP ports. Ports that only the image exposes are
  /// not known yet, so an ambiguity among those is reported later, as a condition.
  fileprivate func requirePort() throws(WarrenError) {
    guard service.spec.task.declaredHTTPPorts != nil, let portProblem,
      let host = names.first(where: { $0.port == 0 })?.host
    else { return }
    throw .invalid("https \(host) of service \(name) needs a port", portProblem, "write \(host):PORT")
  }
}
