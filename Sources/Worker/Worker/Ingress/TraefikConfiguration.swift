import ClusterModel
import Foundation
import HostNetwork

/// Traefik's dynamic configuration, as a pure function of the node's ingress records. It has two parts. A file holds
/// the certificates and the routes of the services' `https` settings. The Docker API serves the services' Traefik
/// labels.
///
/// The labels are kept out of the file, because one invalid label would make Traefik reject the whole file.
struct TraefikConfiguration {
  private typealias Section = [String: [String: Any]]

  private static let retry = "warren-retry"
  private static let pool = "warren-pool"
  private static let challengeRule = "PathPrefix(`/.well-known/acme-challenge/`)"
  private static let healthRule = "Path(`\(IngressProxy.healthPath)`)"
  /// Matches requests that a trusted proxy received over HTTPS. Other clients cannot forge the header, because Traefik
  /// overwrites it.
  private static let forwardedRule = "HeaderRegexp(`X-Forwarded-Proto`, `^(https|wss)$`)"
  private static let ownPriority = 1_000_000

  private var routes: [IngressRoute] = []
  private var certificates: [ProxyCertificate] = []
  private var hasPeers = false
  private let backends: [IPv4Address: [IPv4Address]]
  private let privateClients: [ClientRange]

  /// - Parameter backends: the addresses of the serving tasks behind each virtual IP. A route that has none uses its
  ///   virtual IP.
  init(
    _ records: some Sequence<IngressRecord>, backends: [IPv4Address: [IPv4Address]] = [:],
    privateClients: [ClientRange] = []
  ) {
    self.backends = backends
    self.privateClients = privateClients
    for record in records.sorted(on: \.id) {
      if case .route(let route) = record { routes.append(route) }
      if case .certificate(let certificate) = record { certificates.append(certificate) }
      if case .peers = record { hasPeers = true }
    }
  }

  /// Returns the configuration file. It is JSON, which Traefik reads as YAML.
  func file() throws -> Data {
    var routers = Self.ownRouters
    var services = ["warren-challenge": Self.service(["http://127.0.0.1:\(IngressProxy.challengePort)"])]
    if hasPeers { Self.addFitness(to: &routers, &services) }
    for route in routes {
      add(route, to: &routers, &services)
      routers.merge(PrivateNames(route, clients: privateClients).routers) { $1 }
    }
    let middlewares: [String: Section] = [
      "warren-redirect": ["redirectScheme": ["scheme": "https", "permanent": true]],
      // Traefik retries only requests that reached no task. Five attempts last long enough for the WireGuard mesh to
      // detect a dead node, even if every attempt is a connection timeout.
      Self.retry: ["retry": ["attempts": 5, "initialInterval": "100ms"]],
      PrivateNames.middleware: ["replacePath": ["path": IngressProxy.refusalPath]],
      "warren-await-daemon": ["retry": ["attempts": 30, "initialInterval": "1s"]],
    ]
    // Close idle connections after 1 s, before the backend does (after 2 s or more). A request would fail if it were
    // sent just as the backend closed the connection.
    let pool: [String: Any] = [
      "maxIdleConnsPerHost": 100, "forwardingTimeouts": ["dialTimeout": "2s", "idleConnTimeout": "1s"],
    ]
    var root: Section = [
      "http": [
        "routers": routers, "services": services, "middlewares": middlewares, "serversTransports": [Self.pool: pool],
      ]
    ]
    // Put the PEM text inline rather than in separate files, so that a certificate and its key change together.
    let pairs = certificates.map { ["certFile": $0.chain, "keyFile": $0.key] }
    if !pairs.isEmpty { root["tls"] = ["certificates": pairs] }
    let json = try JSONSerialization.data(withJSONObject: root, options: [.sortedKeys, .withoutEscapingSlashes])
    // Traefik evaluates the file as a Go template, so escape `{{`. In JSON it can occur only inside a string.
    return Data(String(decoding: json, as: UTF8.self).replacingOccurrences(of: "{{", with: #"\u007b\u007b"#).utf8)
  }

  private static var ownRouters: Section {
    // A CDN may forward an ACME challenge over HTTPS, so a second router is not restricted to the `web` entry point.
    let challenge: [String: Any] = ["rule": challengeRule, "priority": ownPriority, "service": "warren-challenge"]
    return [
      "warren-challenge": challenge.merging(["entryPoints": ["web"]]) { $1 }, "warren-secure-challenge": challenge,
      "warren-redirect": [
        "entryPoints": ["web"], "rule": "!\(healthRule)", "priority": -100, "middlewares": ["warren-redirect"],
        "service": "noop@internal",
      ],
    ]
  }

  /// Adds routers so that the health URL tells external load balancers whether the node should receive traffic. Traefik
  /// polls the Warren daemon for the answer, and retries while the daemon restarts. Health checks that Warren itself
  /// sends to this URL are not affected.
  private static func addFitness(to routers: inout Section, _ services: inout Section) {
    let isLocal = "ClientIP(`127.0.0.0/8`) || ClientIP(`::1`)"
    let isOwn = "\(isLocal) || Host(`localhost`) || Header(`User-Agent`, `warren-health`)"
    routers["warren-balancer"] = [
      "entryPoints": ["web"], "rule": "\(healthRule) && !(\(isOwn))", "priority": ownPriority,
      "service": "warren-balancer",
    ]
    routers["warren-fitness"] = [
      "entryPoints": ["web"], "rule": "Path(`\(IngressProxy.fitnessPath)`) && (\(isLocal))", "priority": ownPriority,
      "middlewares": ["warren-await-daemon"], "service": "warren-challenge",
    ]
    // A poll fails if the daemon exits while answering, because Traefik does not retry a request that was sent. So the
    // proxy polls itself at two loopback addresses, and the node is unhealthy only if both polls fail. The polls run in
    // sequence, so each gets half of the time limit.
    let servers = ["http://127.0.0.1:80", "http://127.0.0.2:80"]
    let timeout = "\(AddressFitness.lifetime / .seconds(servers.count))s"
    let check = ["path": IngressProxy.fitnessPath, "interval": "2s", "timeout": timeout]
    services["warren-balancer"] = service(servers, ["healthCheck": check])
  }

  private func add(_ route: IngressRoute, to routers: inout Section, _ services: inout Section) {
    func name(of entry: HTTPSName) -> String { entry.host.replacing(".", with: "_").replacing("*", with: "_") }
    for entry in route.hosts {
      let name = name(of: entry)
      let router = Self.router(for: entry, of: route, service: name)
      routers[name] = router
      services[name] = service(for: entry, of: route)
      guard route.isBehindProxy, let rule = router["rule"] else { continue }
      // The suffix has two underscores, so the name cannot collide with a router name derived from a host name.
      routers["\(name)__forwarded"] = router.merging([
        "entryPoints": ["web"], "rule": "\(rule) && \(Self.forwardedRule)",
      ]) { $1 }
    }
    for entry in route.plainHosts {
      let name = "\(name(of: entry))__plain"
      routers[name] = Self.router(for: entry, of: route, service: name).merging(["entryPoints": ["web"]]) { $1 }
      services[name] = service(for: entry, of: route)
    }
  }

  /// Returns the Traefik service for a host. Connections to tasks can be pooled, because a task is removed from this
  /// file before it stops.
  private func service(for entry: HTTPSName, of route: IngressRoute) -> [String: Any] {
    let tasks = backends[route.virtualIP] ?? []
    let addresses = entry.port == 0 ? [] : tasks.isEmpty ? [route.virtualIP] : tasks
    let urls = addresses.map { "\(route.usesGRPC ? "h2c" : "http")://\($0):\(entry.port)" }
    return Self.service(urls, tasks.isEmpty ? [:] : ["serversTransport": Self.pool])
  }

  var catalog: Catalog {
    // Like all labelled routers, the health router gets its retry middleware from the configuration file. So the proxy
    // becomes healthy only after it has read both that file and this catalog.
    var health = IngressRoute(
      id: "warren-health", name: "warren-health", virtualIP: IPv4Address(bytes: [127, 0, 0, 1]))
    health.labels = [
      "traefik.http.routers.warren-ingress-health.entrypoints": "web",
      "traefik.http.routers.warren-ingress-health.rule": Self.healthRule,
      "traefik.http.routers.warren-ingress-health.service": "ping@internal",
      "traefik.http.services.warren-ingress-health.loadbalancer.server.port": "80",
    ]
    return Catalog((routes.filter { !$0.labels.isEmpty } + [health]).map(record))
  }

  private func record(_ route: IngressRoute) -> CatalogRecord {
    var spec = ServiceSpec(name: route.name, task: TaskSpec(container: ContainerSpec(image: "")))
    spec.labels = PrivateNames(route, clients: privateClients).labels
    // Make Traefik use the service's virtual IP, not the tasks' addresses.
    spec.labels["traefik.swarm.lbswarm"] = "true"
    for key in Self.ruleKeys(of: route) {
      let middlewares = "\(key.dropLast("rule".count))middlewares"
      let own = route.labels[middlewares]?.split(separator: ",") ?? []
      spec.labels[middlewares] = (own + ["\(Self.retry)@file"]).joined(separator: ",")
      guard route.isBehindProxy else { continue }
      spec.labels.merge(Self.forwardedTwin(of: String(key.dropLast(".rule".count)), in: spec.labels)) { own, _ in own }
    }
    let ports = route.labels.keys.filter { $0.hasPrefix("traefik.http.") && $0.hasSuffix(".server.port") }
    for key in ports where route.usesGRPC {
      spec.labels.merge(["\(key.dropLast("port".count))scheme": "h2c"]) { own, _ in own }
    }
    var service = ClusterService(id: route.id, spec: spec)
    service.virtualIP = route.virtualIP
    return .service(service)
  }

  /// Returns the router for a host. Its rule excludes requests that match a router in the service's Traefik labels.
  /// Otherwise, if Traefik dropped a router that requires a password, this router would expose the protected path.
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

  /// Returns the labels of a second router, for requests on port 80 that a trusted proxy received over HTTPS.
  private static func forwardedTwin(of router: String, in labels: [String: String]) -> [String: String] {
    guard labels["\(router).entrypoints"]?.contains("websecure") == true else { return [:] }
    let twin = "\(router)-warren-forwarded"
    var result: [String: String] = [:]
    for (key, value) in labels where key.hasPrefix("\(router).") && !key.hasPrefix("\(router).tls") {
      result[twin + key.dropFirst(router.count)] = value
    }
    result["\(twin).entrypoints"] = "web"
    result["\(twin).rule"] = "(\(labels["\(router).rule"] ?? "")) && \(forwardedRule)"
    return result
  }

  private static func service(_ urls: [String], _ options: [String: Any] = [:]) -> [String: Any] {
    var balancer = options
    balancer["passHostHeader"] = true
    if !urls.isEmpty { balancer["servers"] = urls.map { ["url": $0] } }
    return ["loadBalancer": balancer]
  }
}
