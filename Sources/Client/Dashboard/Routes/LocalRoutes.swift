import ClusterModel
package import HTTPTypes
package import HummingbirdCore

/// The HTTP routes of `warren dashboard`, served on loopback. Every URL path starts with a secret token. A cookie is
/// not used for the token, because browsers would also send it to other ports of the same host.
package struct LocalRoutes: Sendable {
  /// 128 random bits.
  package let token = (0..<32).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
  private let page: PageRoutes
  private let isReadOnly: Bool

  package init(backend: any DashboardBackend, caller: DashboardCaller, isReadOnly: Bool) {
    page = PageRoutes(backend: backend, caller: caller)
    self.isReadOnly = isReadOnly
  }

  package func respond(to request: HTTPRequest) async -> Response { await route(request).hardened }

  private func route(_ request: HTTPRequest) async -> Response {
    // Reject other host names, to prevent DNS rebinding attacks. Accept any port, since `ssh -L` may change it.
    guard let host = request.authority, Self.isLoopback(host) else {
      return .text(.forbidden, "Open the dashboard at 127.0.0.1 or localhost.")
    }
    let origin = request.headerFields[.origin]
    guard origin == "http://\(host)" || (origin == nil && request.method == .get) else {
      return .text(.forbidden, "Only the dashboard's own page may make this request.")
    }
    let segments = URI(request.path ?? "").path.fields(separator: "/").dropFirst()
    guard let given = segments.first, isToken(given) else {
      return .text(.forbidden, "Open the URL that 'warren dashboard' printed.")
    }
    let path = Array(segments.dropFirst())
    if path.isEmpty { return Response(status: .found, headers: [.location: "/\(token)/"]) }
    if path.count == 1 { return .asset(named: path[0], for: request) }
    if isReadOnly, path[0] == "actions" {
      return .text(.forbidden, "The dashboard is read-only; start it without --read-only.")
    }
    return await page.respond(to: request, path: path)
  }

  /// Compares in constant time.
  private func isToken(_ given: Substring) -> Bool {
    given.utf8.count == token.utf8.count && zip(given.utf8, token.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
  }

  private static func isLoopback(_ host: String) -> Bool {
    let parts = host.fields(separator: ":", maxSplits: 1)
    return ["127.0.0.1", "localhost"].contains(parts[0]) && parts.dropFirst().allSatisfy { UInt16($0) != nil }
  }
}
