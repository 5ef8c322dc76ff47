import ClusterModel

/// A host name of one service.
package struct IngressHost: Hashable, Sendable {
  package static let offProblem = "the ingress is off; run 'warren ingress enable --email ADDRESS'"

  /// The host name in lower case, which may be a wildcard.
  package var name: String
  package var service: String
  /// The container port that serves the host; 0 if it is not known.
  package var port: UInt16
  package var isFromLabels = false
  /// Whether the host needs a certificate. False if the proxy has no route for it, or uses TLS passthrough for it.
  package var needsCertificate = true
  /// What is wrong with the host's route, and what to do; empty if nothing is wrong.
  package var problem = ""

  package var id: String { "\(name) \(service)" }

  static func list(_ published: [PublishedService]) -> [IngressHost] {
    let claims = published.flatMap { service in service.claims.map { (owner: service.name, claim: $0) } }
    let bySubject = Dictionary(grouping: claims, by: \.claim.subject)
    let defined = Set(published.compactMap(\.labels).flatMap { $0.middlewares + $0.definitions })
    var hosts: [String: IngressHost] = [:]
    for service in published {
      // Services can conflict here, because labels that were set before the ingress was enabled were never validated.
      let rivals = service.claims.sorted().flatMap { claim in
        bySubject[claim.subject, default: []].filter { $0.owner != service.name && claim.conflicts(with: $0.claim) }
      }
      for var host in service.namedHosts + service.labelledHosts(defined: defined) {
        if let rival = rivals.first(where: { $0.claim.affects(host) }) {
          host.problem = "\(rival.claim) is also claimed by service \(rival.owner); change one of them"
        }
        if host.problem.isEmpty { host.problem = service.problem(ofPort: host.port) ?? "" }
        if service.backend?.virtualIP == nil { host.problem = "the service is not in the cluster network" }
        hosts[host.id, default: host].merge(host)
      }
    }
    return hosts.values.sorted(on: \.id)
  }

  /// Merges another entry for the same host, since several routers of a service may use one host name.
  private mutating func merge(_ other: IngressHost) {
    if problem.isEmpty { problem = other.problem }
    if other.needsCertificate { needsCertificate = true }
  }
}

extension PublishedService.Claim {
  fileprivate func affects(_ host: IngressHost) -> Bool {
    if case .host(let name, _) = self { name == host.name } else { host.isFromLabels }
  }
}

extension PublishedService {
  fileprivate var namedHosts: [IngressHost] {
    names.map { entry in
      var host = IngressHost(name: entry.host, service: name, port: entry.port)
      host.needsCertificate = service.spec.https.contains { $0.host == entry.host }
      if entry.port == 0, let portProblem { host.problem = "\(portProblem); write \(entry.host):PORT" }
      return host
    }
  }

  fileprivate func problem(ofPort port: UInt16) -> String? {
    let ports = service.spec.task.ports.filter { $0.transport == .tcp }
    guard port > 0, candidatePorts?.contains(port) != true, !ports.contains(where: { $0.containerPort == port }),
      let published = ports.first(where: { $0.hostPort == port })
    else { return nil }
    return "\(port) is its port on the node; name the container's port, \(published.containerPort)"
  }

  fileprivate func labelledHosts(defined: Set<String>) -> [IngressHost] {
    guard let labels else { return [] }
    return labels.routers.flatMap { router in
      let port = labels.port(of: router) ?? labelPort ?? 0
      var problem = labels.mistake(in: router, defined: defined) ?? ""
      if problem.isEmpty, port == 0, let portProblem {
        problem = "\(portProblem); add the label traefik.http.services.NAME.loadbalancer.server.port"
      }
      return router.rule.hosts.map {
        IngressHost(
          name: $0, service: name, port: port, isFromLabels: true,
          needsCertificate: router.isServed && !router.isPassthrough, problem: problem)
      }
    }
  }
}
