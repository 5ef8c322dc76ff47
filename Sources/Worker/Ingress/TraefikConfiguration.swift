import ClusterModel
import Foundation

/// What the proxy reads, made from the node's records: a file with certificates and the routes of `https`, and a
/// catalog of the services that have labels. Pure.
///
/// Labels stay out of the file, because Traefik rejects a file as a whole for one bad value.
struct TraefikConfiguration {
  private static let retry = "warren-retry"
  private static let challengeRule = "PathPrefix(`/.well-known/acme-challenge/`)"
  private static let healthRule = "Path(`\(IngressProxy.healthPath)`)"

  private var routes: [IngressRoute] = []
  private var certificates: [ProxyCertificate] = []

  init(_ records: some Sequence<IngressRecord>) {
    for record in records.sorted(on: \.id) {
      if case .route(let route) = record { routes.append(route) }
      if case .certificate(let certificate) = record { certificates.append(certificate) }
    }
  }

  /// JSON, which Traefik reads as YAML.
  func file() throws -> Data {
    var routers: [String: [String: Any]] = [
      "warren-challenge": ["entryPoints": ["web"], "rule": Self.challengeRule, "service": "warren-challenge"],
      "warren-redirect": [
        "entryPoints": ["web"], "rule": "!\(Self.healthRule)", "priority": 1, "middlewares": ["warren-redirect"],
        "service": "noop@internal",
      ],
    ]
    var services = ["warren-challenge": Self.service(at: "127.0.0.1", port: IngressProxy.challengePort)]
    for route in routes {
      for entry in route.hosts {
        let name = entry.host.replacing(".", with: "_").replacing("*", with: "_")
        routers[name] = Self.router(for: entry, of: route, service: name)
        services[name] = Self.service(at: "\(route.virtualIP)", port: entry.port)
      }
    }
    let middlewares: [String: [String: [String: Any]]] = [
      "warren-redirect": ["redirectScheme": ["scheme": "https", "permanent": true]],
      // Only for requests that reached no task. Five dial timeouts outlast the mesh's notice of a dead node.
      Self.retry: ["retry": ["attempts": 5, "initialInterval": "100ms"]],
    ]
    var root: [String: [String: Any]] = ["http": ["routers": routers, "services": services, "middlewares": middlewares]]
    // Inline, so that a certificate and its key change together.
    let pairs = certificates.map { ["certFile": $0.chain, "keyFile": $0.key] }
    if !pairs.isEmpty { root["tls"] = ["certificates": pairs] }
    let json = try JSONSerialization.data(withJSONObject: root, options: [.sortedKeys, .withoutEscapingSlashes])
    // Traefik runs the file as a Go template. In JSON two opening braces can only be within a string.
    return Data(String(decoding: json, as: UTF8.self).replacingOccurrences(of: "{{", with: #"\u007b\u007b"#).utf8)
  }

  var catalog: Catalog {
    // This router needs a middleware of the file, so the proxy is healthy only when it has read both sources.
    var health = IngressRoute(id: "warren-health", name: "warren-health", virtualIP: IPv4Address(bytes: [127, 0, 0, 1]))
    health.labels = [
      "traefik.http.routers.warren-ingress-health.entrypoints": "web",
      "traefik.http.routers.warren-ingress-health.rule": Self.healthRule,
      "traefik.http.routers.warren-ingress-health.service": "ping@internal",
      "traefik.http.services.warren-ingress-health.loadbalancer.server.port": "80",
    ]
    return Catalog((routes.filter { !$0.labels.isEmpty } + [health]).map(Self.record))
  }

  private static func record(_ route: IngressRoute) -> CatalogRecord {
    var spec = ServiceSpec(name: route.name, task: TaskSpec(container: ContainerSpec(image: "")))
    spec.labels = route.labels
    // The virtual IP, not the tasks' addresses.
    spec.labels["traefik.swarm.lbswarm"] = "true"
    for key in ruleKeys(of: route) {
      let middlewares = "\(key.dropLast("rule".count))middlewares"
      let own = route.labels[middlewares]?.split(separator: ",") ?? []
      spec.labels[middlewares] = (own + ["\(retry)@file"]).joined(separator: ",")
    }
    var service = ClusterService(id: route.id, spec: spec)
    service.virtualIP = route.virtualIP
    return .service(service)
  }

  /// It leaves out what the service's own labels match. Otherwise a path behind a password would be open whenever
  /// Traefik drops that path's router.
  private static func router(for entry: HTTPSName, of route: IngressRoute, service: String) -> [String: Any] {
    let labelled = ruleKeys(of: route).filter {
      route.labels["\($0.dropLast("rule".count))entrypoints"]?.contains("websecure") == true
    }
    let rule = entry.rule + labelled.compactMap { route.labels[$0] }.map { " && !(\($0))" }.joined()
    return ["rule": rule, "priority": entry.priority, "middlewares": [retry], "service": service]
  }

  private static func ruleKeys(of route: IngressRoute) -> [String] {
    route.labels.keys.filter { $0.hasPrefix("traefik.http.routers.") && $0.hasSuffix(".rule") }.sorted()
  }

  private static func service(at address: String, port: UInt16) -> [String: Any] {
    var balancer: [String: Any] = ["passHostHeader": true]
    if port != 0 { balancer["servers"] = [["url": "http://\(address):\(port)"]] }
    return ["loadBalancer": balancer]
  }
}
