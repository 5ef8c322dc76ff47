import ClusterModel

extension DashboardSettings {
  /// The route that sends a browser from `https://HOST/` to the dashboard's own port. The ingress must not forward to
  /// that port, because it would then see the logins. Any service that claims the name has priority.
  var redirect: IngressRoute? {
    guard !host.isEmpty, proxyURL.isEmpty, listen.port != 443 else { return nil }
    let name = "warren-dashboard"
    var route = IngressRoute(id: ServiceID(name), name: name, virtualIP: IPv4Address(bytes: [127, 0, 0, 1]))
    route.labels = [
      "traefik.http.routers.\(name).entrypoints": "websecure",
      "traefik.http.routers.\(name).rule": "Host(`\(host)`)",
      "traefik.http.routers.\(name).priority": "1",
      "traefik.http.routers.\(name).middlewares": name,
      "traefik.http.routers.\(name).service": "noop@internal",
      "traefik.http.middlewares.\(name).redirectregex.regex": "^.*$",
      "traefik.http.middlewares.\(name).redirectregex.replacement": "https://\(host):\(listen.port)/",
      "traefik.http.services.\(name).loadbalancer.server.port": "80",
    ]
    return route
  }
}
