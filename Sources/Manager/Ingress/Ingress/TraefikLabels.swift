import ClusterModel

/// A service's Traefik labels, adapted for Warren's ingress. They were usually written for the user's own Traefik.
struct TraefikLabels {
  struct Router {
    /// The prefix of the router's labels, such as `traefik.http.routers.app`.
    let prefix: String
    let rule: TraefikRule
    /// The router's entry points that exist in the proxy.
    var entryPoints: Set<String>
    let isPassthrough: Bool

    var isHTTP: Bool { prefix.hasPrefix("traefik.http.") }
    /// Whether the router has an entry point besides `web`, which only redirects.
    var isServed: Bool { !entryPoints.subtracting(["web"]).isEmpty }

    /// Returns the label prefix under which a referenced middleware or Traefik service is defined.
    func definition(of reference: String, in section: String) -> String {
      let name = TraefikLabels.withOwnProvider(reference).replacing("@swarm", with: "")
      return "traefik.\(isHTTP ? "http" : "tcp").\(section).\(name)"
    }
  }

  /// Common names for the public entry points. An entry point with any other name may be private, so its routers must
  /// not be published.
  private static let entryPointAliases = [
    "http": "web", "https": "websecure", "web-secure": "websecure", "websecured": "websecure", "secure": "websecure",
  ]

  private static let routerOptions: Set<Substring> = [
    "entrypoints", "middlewares", "observability", "priority", "rule", "rulesyntax", "service", "tls",
  ]

  private(set) var routers: [Router] = []
  private var labels: [String: String] = [:]

  /// Returns nil unless the labels have `traefik.enable=true`. Setting `https` implies that label.
  /// - Parameter https: the service's host names, which become the rule of any router that has no rule.
  init?(_ all: [String: String], https: [HTTPSName] = [], entryPoints known: Set<String>) {
    for (key, value) in all.filter({ $0.key.lowercased().hasPrefix("traefik.") }).sorted(by: <) {
      labels[Self.normalized(key)] = value
    }
    if let priority = https.map(\.priority).min(), !labels.isEmpty {
      var defaults = ["traefik.enable": "true"]
      for prefix in prefixes(of: "routers") where prefix.hasPrefix("traefik.http.") && labels["\(prefix).rule"] == nil {
        defaults["\(prefix).rule"] = https.map(\.rule).joined(separator: " || ")
        defaults["\(prefix).priority"] = String(priority)
      }
      labels.merge(defaults) { given, _ in given }
    }
    guard Self.isTrue(labels["traefik.enable"]) else { return nil }
    routers = prefixes(of: "routers").map { prefix in
      let named = Self.list(labels["\(prefix).entrypoints"]?.lowercased() ?? "websecure")
      return Router(
        prefix: prefix, rule: TraefikRule(labels["\(prefix).rule"] ?? ""),
        entryPoints: Set(named.compactMap { known.contains($0) ? $0 : Self.entryPointAliases[$0] }),
        isPassthrough: Self.isTrue(labels["\(prefix).tls.passthrough"]))
    }
    // The ingress only redirects on port 80, so move an HTTP-only router to HTTPS. If an HTTPS router already serves
    // the same hosts, drop the HTTP-only router instead, since it is usually just a redirect.
    let secured = Set(routers.filter { $0.entryPoints != ["web"] }.flatMap(\.rule.hosts))
    for (index, router) in routers.enumerated() where router.isHTTP && router.entryPoints == ["web"] {
      if !secured.isSuperset(of: router.rule.hosts) { routers[index].entryPoints = ["websecure"] }
    }
    routers.removeAll { $0.entryPoints == ["web"] }
  }

  /// The label prefixes of the routers and services. If two Warren services define the same prefix, Traefik drops or
  /// merges the definitions.
  var definitions: [String] { routers.filter(\.isServed).map(\.prefix) + prefixes(of: "services") }

  var middlewares: [String] { prefixes(of: "middlewares") }

  /// Returns a middleware's options for comparison. Traefik drops a middleware that two services define differently.
  func options(ofMiddleware prefix: String) -> String {
    labels.filter { $0.key.hasPrefix("\(prefix).") }.map { "\($0.key.lowercased())=\($0.value)\n" }.sorted().joined()
  }

  /// Drops the routers that are not for one of these names.
  mutating func keepRouters(for https: [HTTPSName]) {
    let names = Set(https.map(\.host))
    routers.removeAll { router in
      names.isDisjoint(with: router.rule.hosts.flatMap(CertificateCoverage.patterns))
        && !https.contains { router.rule.text.contains($0.rule) }
    }
  }

  /// Checks the router for common mistakes that make Traefik disable it. Returns the mistake and its fix, or nil.
  /// - Parameter defined: the middlewares and Traefik services of all published services.
  func mistake(in router: Router, defined: Set<String>) -> String? {
    if !router.isServed { return "\(router.prefix.quoted) names no entry point of the ingress; use websecure" }
    if router.rule.hasSingleQuotes { return "the rule of \(router.prefix.quoted) has single quotes; use backticks" }
    let named = Self.list(labels["\(router.prefix).middlewares"] ?? "")
    if let missing = named.first(where: { !defined.contains(router.definition(of: $0, in: "middlewares")) }) {
      return "middleware \(missing.quoted) does not exist; define it in the labels of a service"
    }
    if let name = labels["\(router.prefix).service"], !name.hasSuffix("@internal"),
      !defined.contains(router.definition(of: name, in: "services"))
    {
      return "the Traefik service \(name.quoted) does not exist; define it in labels, or remove the reference"
    }
    if let name = labels["\(router.prefix).tls.options"], name != "default" {
      return "the ingress has no TLS options \(name.quoted); remove that label"
    }
    let unknown = labels.keys.filter { key in
      let parts = key.split(separator: ".")
      return parts.count > 4 && parts[2] == "routers" && !Self.routerOptions.contains(parts[4])
    }
    return unknown.min().map { "Traefik has no label \($0.quoted); correct its spelling" }
  }

  /// The port that the labels give for the router.
  func port(of router: Router) -> UInt16? {
    let services = prefixes(of: "services").filter { $0.hasPrefix("traefik.http.") == router.isHTTP }
    let name = labels["\(router.prefix).service"]?.prefix { $0 != "@" } ?? ""
    let service = services.first { $0.hasSuffix(".\(name)") } ?? services.first
    return service.flatMap { labels["\($0).loadbalancer.server.port"] }.flatMap { UInt16($0) }
  }

  /// Returns the labels that the proxy gets.
  /// - Parameter port: the port for Traefik services that specify no port.
  func adapted(for service: ServiceID, port: UInt16?) -> [String: String] {
    let served = routers.filter(\.isServed)
    // Drop the labels of unserved routers, and those for certificates and networks, which the cluster manages.
    let dropped =
      ["traefik.docker.", "traefik.swarm."] + served.map { "\($0.prefix).tls.domains" }
      + Set(prefixes(of: "routers")).subtracting(served.map(\.prefix)).map { "\($0)." }
    var result = labels.filter { label in !dropped.contains(where: label.key.hasPrefix) }
    for (key, value) in result where key.hasSuffix(".middlewares") || key.hasSuffix(".service") {
      result[key] = Self.withOwnProvider(value)
    }
    for router in served {
      let prefix = router.prefix
      if result["\(prefix).rule"] != nil { result["\(prefix).rule"] = router.rule.text }
      result["\(prefix).entrypoints"] = router.entryPoints.subtracting(["web"]).sorted().joined(separator: ",")
      if result.removeValue(forKey: "\(prefix).tls.certresolver") != nil { result["\(prefix).tls"] = "true" }
    }
    var services = prefixes(of: "services")
    if services.isEmpty { services = ["traefik.http.services.warren-\(service)"] }
    for server in services.map({ "\($0).loadbalancer.server" }) where result["\(server).url"] == nil {
      // Without a port, Traefik ignores all the service's labels, including middlewares that other services use.
      if result["\(server).port"] == nil { result["\(server).port"] = String(port ?? 0) }
    }
    return result
  }

  private func prefixes(of section: Substring) -> [String] {
    let keys = labels.keys.map { $0.split(separator: ".") }.filter { $0.count > 4 && $0[2] == section }
    return Set(keys.map { $0.prefix(4).joined(separator: ".") }).sorted()
  }

  /// Lower-cases a label's key, except for the case-sensitive parts: user-chosen names and middleware options.
  private static func normalized(_ key: String) -> String {
    let parts = key.fields(separator: ".")
    let isMiddleware = parts.count > 2 && parts[2].lowercased() == "middlewares"
    return parts.enumerated().map { $0 == 3 || $0 > 4 && isMiddleware ? String($1) : $1.lowercased() }
      .joined(separator: ".")
  }

  private static func withOwnProvider(_ references: String) -> String {
    references.replacing("@docker", with: "@swarm")
  }

  private static func list(_ text: String) -> [String] { text.split { $0 == "," || $0.isWhitespace }.map(String.init) }

  private static func isTrue(_ value: String?) -> Bool { ["true", "t", "1"].contains(value?.lowercased()) }
}
