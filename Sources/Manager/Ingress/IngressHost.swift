import ClusterModel

/// A host name of one service.
package struct IngressHost: Hashable, Sendable {
  package static let offProblem = "the ingress is off; run 'warren ingress enable --email ADDRESS'"

  /// In lower case. It may be a wildcard.
  package var name: String
  package var service: String
  /// 0 when it is not known.
  package var port: UInt16
  package var isFromLabels = false
  /// False when the proxy has no route for it, or passes its TLS through.
  package var needsCertificate = true
  /// What is wrong with its route, and what to do; empty when nothing is.
  package var problem = ""

  package var id: String { "\(name) \(service)" }

  static func list(_ published: [PublishedService]) -> [IngressHost] {
    var owners: [PublishedService.Claim: [String]] = [:]
    for service in published {
      for claim in service.claims { owners[claim, default: []].append(service.name) }
    }
    let middlewares = Set(published.flatMap { $0.labels?.middlewares ?? [] })
    var hosts: [String: IngressHost] = [:]
    for service in published {
      // Labels from before the ingress was enabled were never checked.
      let contested = service.claims.filter { owners[$0] != [service.name] }.sorted()
      for var host in service.namedHosts + service.labelledHosts(middlewares: middlewares) {
        if let claim = contested.first(where: { $0.affects(host) }) {
          host.problem = "\(claim) is claimed by the services \(owners[claim]?.abridgedList ?? ""); change one of them"
        }
        if service.backend?.virtualIP == nil { host.problem = "the service is not in the cluster network" }
        hosts[host.id, default: host].merge(host)
      }
    }
    return hosts.values.sorted { $0.id < $1.id }
  }

  /// Several routers of a service may have one host name.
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
      if entry.port == 0, let portProblem { host.problem = "\(portProblem); write \(entry.host):PORT" }
      return host
    }
  }

  fileprivate func labelledHosts(middlewares: Set<String>) -> [IngressHost] {
    guard let labels else { return [] }
    return labels.routers.flatMap { router in
      let port = labels.port(of: router) ?? evidentPort ?? 0
      var problem = ""
      if !router.isServed {
        problem = "\(router.prefix.quoted) names no entry point of the ingress; use websecure"
      } else if let missing = labels.missingMiddlewares(of: router, defined: middlewares).first {
        problem = "middleware \(missing.quoted) does not exist; define it in the labels of a service"
      } else if port == 0, let portProblem {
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
