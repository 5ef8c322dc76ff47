import ClusterModel

/// A service's Traefik labels, which were usually written for another Traefik, adapted to the ingress.
struct TraefikLabels {
  struct Router {
    /// Such as `traefik.http.routers.app`.
    let prefix: String
    let rule: TraefikRule
    /// Those that the proxy has.
    var entryPoints: Set<String>
    let isPassthrough: Bool

    var isHTTP: Bool { prefix.hasPrefix("traefik.http.") }
    /// Port 80 only redirects.
    var isServed: Bool { !entryPoints.subtracting(["web"]).isEmpty }

    /// The prefix of the labels that define what it refers to.
    func definition(of reference: String, in section: String) -> String {
      let name = TraefikLabels.withOwnProvider(reference).replacing("@swarm", with: "")
      return "traefik.\(isHTTP ? "http" : "tcp").\(section).\(name)"
    }
  }

  /// Any other name may be that of a private entry point, whose routers must not become public.
  private static let entryPointAliases = [
    "http": "web", "https": "websecure", "web-secure": "websecure", "websecured": "websecure", "secure": "websecure",
  ]

  private static let routerOptions: Set<Substring> = [
    "entrypoints", "middlewares", "observability", "priority", "rule", "rulesyntax", "service", "tls",
  ]

  private(set) var routers: [Router] = []
  private var labels: [String: String] = [:]

  /// Nil unless the labels have `traefik.enable=true`, which `https` implies.
  /// - Parameter https: the service's names. A router without a rule is for them.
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
    // The redirect must lead somewhere. A router with a twin for HTTPS usually only redirects, and is dropped.
    let secured = Set(routers.filter { $0.entryPoints != ["web"] }.flatMap(\.rule.hosts))
    for (index, router) in routers.enumerated() where router.isHTTP && router.entryPoints == ["web"] {
      if !secured.isSuperset(of: router.rule.hosts) { routers[index].entryPoints = ["websecure"] }
    }
    routers.removeAll { $0.entryPoints == ["web"] }
  }

  /// Its routers and services. Traefik drops or merges those that two services define.
  var definitions: [String] { routers.filter(\.isServed).map(\.prefix) + prefixes(of: "services") }

  var middlewares: [String] { prefixes(of: "middlewares") }

  /// Traefik drops a middleware that two services define with different options.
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

  /// A common mistake for which Traefik disables the router, and what to do.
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

  /// The labels that the proxy gets.
  /// - Parameter port: for services that name none.
  func adapted(for service: ServiceID, port: UInt16?) -> [String: String] {
    let served = routers.filter(\.isServed)
    // The cluster gets the certificates, and chooses the network.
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
      // Without a port Traefik ignores all labels of the service, also middlewares that others use.
      if result["\(server).port"] == nil { result["\(server).port"] = String(port ?? 0) }
    }
    return result
  }

  private func prefixes(of section: Substring) -> [String] {
    let keys = labels.keys.map { $0.split(separator: ".") }.filter { $0.count > 4 && $0[2] == section }
    return Set(keys.map { $0.prefix(4).joined(separator: ".") }).sorted()
  }

  /// Traefik ignores the case of its own words, but not that of names, or of a middleware's options.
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
