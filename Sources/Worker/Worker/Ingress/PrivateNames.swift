import ClusterModel
import HostNetwork

/// Traefik's rules that keep a route's private host names from public clients.
///
/// One router outranks all others for such a request, so no label can get around it. Traefik deletes `X-Forwarded-For`
/// unless a trusted proxy sent it. A client can add addresses to that header but remove none, so all must be private.
struct PrivateNames {
  static let middleware = "warren-private"
  static let refusal =
    "This name is served only to private networks. To add one: warren ingress enable --private-client CIDR\n"

  private let route: IngressRoute
  private let clients: [ClientRange]

  /// - Parameter clients: those that are private on this node.
  init(_ route: IngressRoute, clients: [ClientRange]) {
    self.route = route
    self.clients = clients + route.privateClients.compactMap(ClientRange.init)
  }

  private var isPrivatePeer: String { "(\(clients.map { "ClientIP(`\($0.text)`)" }.joined(separator: " || ")))" }

  private var isPrivateClient: String {
    guard route.isBehindProxy else { return isPrivatePeer }
    let arePrivate = "^( *(\(clients.map(\.pattern).joined(separator: "|"))) *(,|$))+$"
    return
      "(HeaderRegexp(`X-Forwarded-For`, `\(arePrivate)`) || !HeaderRegexp(`X-Forwarded-For`, `.`) && \(isPrivatePeer))"
  }

  /// A pair of routers for each matcher, so that an invalid one from a label disables no other.
  var routers: [String: [String: Any]] {
    var routers: [String: [String: Any]] = [:]
    for (index, matcher) in route.privateRules.enumerated() where !Self.isForTCP(matcher) {
      let name = "warren-private-\(route.id)-\(index)"
      let router: [String: Any] = [
        "rule": "\(matcher) && !\(isPrivateClient)", "priority": 2_000_000_000, "middlewares": [Self.middleware],
        "service": "warren-challenge",
      ]
      routers[name] = router
      routers["\(name)-plain"] = router.merging(["entryPoints": ["web"]]) { $1 }
    }
    return routers
  }

  /// The route's labels, with the rules of its TCP routers narrowed. TCP has no way to send a refusal.
  var labels: [String: String] {
    let matchers = route.privateRules.filter(Self.isForTCP).joined(separator: " || ")
    if matchers.isEmpty { return route.labels }
    var labels = route.labels
    for (key, rule) in labels where key.hasPrefix("traefik.tcp.routers.") && key.hasSuffix(".rule") {
      labels[key] = "(\(rule)) && (!(\(matchers)) || \(isPrivatePeer))"
    }
    return labels
  }

  private static func isForTCP(_ matcher: String) -> Bool { matcher.lowercased().hasPrefix("hostsni") }
}
