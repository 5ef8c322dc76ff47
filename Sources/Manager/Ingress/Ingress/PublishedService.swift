import ClusterModel
import ClusterStore
import ManagerCore

/// A service that the ingress routes to, because it sets the `https` field or has Traefik labels.
struct PublishedService {
  /// Something that only one service may define: a host name, or the name of a Traefik router, service or middleware.
  enum Claim: Hashable, Comparable, CustomStringConvertible {
    /// A host name combined with a router's other matchers; see `TraefikRule.condition`.
    case host(String, condition: String)
    case definition(String)
    /// A middleware, which services may share if they define it with the same options.
    case middleware(String, options: String)

    /// A grouping key: claims can conflict with each other only if they have the same subject.
    var subject: Claim { if case .middleware(let prefix, _) = self { .definition(prefix) } else { self } }

    func conflicts(with other: Claim) -> Bool {
      if case .middleware = self { subject == other.subject && self != other } else { self == other }
    }

    var description: String {
      switch self {
      case .host(let name, let condition): "host name \(name)\(condition.isEmpty ? "" : " with this rule")"
      case .definition(let prefix), .middleware(let prefix, _): "the name in the labels \(prefix.quoted)"
      }
    }
  }

  let service: ClusterService
  let labels: TraefikLabels?
  /// The service whose virtual IP the route uses: this service, or the service whose network namespace it shares.
  let backend: ClusterService?
  /// The ports on which the service may serve HTTP; nil if it declares none and no task has reported its image's ports.
  let candidatePorts: [UInt16]?

  init(_ service: ClusterService, labels: TraefikLabels?, in view: StoreView) {
    self.service = service
    self.labels = labels
    let task = service.spec.task
    backend = task.network == .none ? view.service(named: task.networkOf) : service
    candidatePorts = task.declaredHTTPPorts ?? Self.imagePorts(of: service, in: view)
  }

  var name: String { service.spec.name }

  var evidentPort: UInt16? { candidatePorts?.count == 1 ? candidatePorts?.first : nil }

  /// The port to use when the service's Traefik labels specify no port.
  var labelPort: UInt16? { names.map(\.port).first { $0 > 0 } ?? evidentPort }

  var claims: Set<Claim> {
    let routers = labels?.routers.filter(\.isServed) ?? []
    return Set(service.spec.publishedNames.map { Claim.host($0.host, condition: "") })
      .union(routers.flatMap { router in router.rule.hosts.map { .host($0, condition: router.rule.condition) } })
      .union(labels?.definitions.map(Claim.definition) ?? [])
      .union(labels?.middlewares.map { .middleware($0, options: labels?.options(ofMiddleware: $0) ?? "") } ?? [])
  }

  /// The host names in the service's `https` and `http` fields. A name without a port gets the only HTTP port, if any.
  var names: [HTTPSName] { withPorts(service.spec.publishedNames) }

  private func withPorts(_ names: [HTTPSName]) -> [HTTPSName] {
    names.map { $0.port > 0 ? $0 : .init(host: $0.host, port: evidentPort ?? 0) }
  }

  var route: IngressRoute? {
    guard let address = backend?.virtualIP else { return nil }
    var route = IngressRoute(id: service.id, name: name, virtualIP: address)
    route.hosts = withPorts(service.spec.https)
    route.plainHosts = withPorts(service.spec.http)
    route.usesGRPC = service.spec.usesGRPC
    route.labels = labels?.adapted(for: service.id, port: labelPort) ?? [:]
    guard service.guardsPrivateNames else { return route }
    let own = service.spec.publishedNames.filter { HostName.isPrivate($0.host) }.map(\.rule)
    let labelled = labels?.routers.filter(\.isServed).flatMap(\.rule.privateMatchers) ?? []
    route.privateRules = (own + labelled).distinct(by: \.self)
    return route
  }

  /// Why the service has no single HTTP port; nil if it has one, or if its image's ports are not known yet.
  var portProblem: String? {
    guard let ports = candidatePorts, ports.count != 1 else { return nil }
    return ports.isEmpty ? "the service exposes no HTTP port" : "the service has the ports \(ports.abridgedList)"
  }

  /// Returns the HTTP ports that the image exposes. Ports are read from a serving task if there is one, so that a new
  /// image that never becomes ready does not change the route.
  private static func imagePorts(of service: ClusterService, in view: StoreView) -> [UInt16]? {
    let created = view.tasks(ofService: service.id).filter {
      $0.status.state == .running || !$0.status.exposedPorts.isEmpty
    }
    let rank = { (task: ClusterTask) in
      (task.status.isServing ? 1 : 0, task.revision == service.revision ? 1 : 0, task.revision)
    }
    return created.max { rank($0) < rank($1) }?.status.exposedPorts.compactMap(ExposedPort.init).httpPorts
  }
}

extension TaskSpec {
  /// The HTTP ports in the `expose` field, or else in the `ports` field; nil if the spec has neither.
  var declaredHTTPPorts: [UInt16]? {
    let published = ports.map { ExposedPort(number: $0.containerPort, transport: $0.transport) }
    return [container.options.exposedPorts.compactMap(ExposedPort.init), published].map(\.httpPorts)
      .first { !$0.isEmpty }
  }
}

extension [ExposedPort] {
  /// The TCP ports without 22 and 443, because many web applications also expose SSH or HTTPS.
  fileprivate var httpPorts: [UInt16] {
    Set(filter { $0.transport == "tcp" }.map(\.number)).subtracting([0, 22, 443]).sorted()
  }
}
