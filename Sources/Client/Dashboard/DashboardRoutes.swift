import AsyncAlgorithms
import ClusterModel
import HTTPServing
package import HTTPTypes
package import HummingbirdCore
import NIOCore

/// Answers the browser. Every path begins with the token: unlike a cookie, that is not sent to other ports of the same
/// host.
package struct DashboardRoutes: Sendable {
  private static let policy = [
    "default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self'", "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'", "frame-ancestors 'none'", "require-trusted-types-for 'script'",
  ].joined(separator: "; ")

  /// 128 random bits.
  package let token = (0..<32).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
  private let backend: any DashboardBackend
  private let isReadOnly: Bool

  package init(backend: any DashboardBackend, isReadOnly: Bool) {
    (self.backend, self.isReadOnly) = (backend, isReadOnly)
  }

  package func respond(to request: HTTPRequest) async -> Response {
    var response = await route(request)
    response.headers[.contentSecurityPolicy] = Self.policy
    response.headers[.xContentTypeOptions] = "nosniff"
    response.headers[.crossOriginResourcePolicy] = "same-origin"
    response.headers[.cacheControl] = "no-store"
    return response
  }

  private func route(_ request: HTTPRequest) async -> Response {
    // Another name means DNS rebinding. Any port will do: it differs behind `ssh -L`.
    guard let host = request.authority, Self.isLoopback(host) else {
      return Self.text(.forbidden, "Open the dashboard at 127.0.0.1 or localhost.")
    }
    let origin = request.headerFields[.origin]
    guard origin == "http://\(host)" || (origin == nil && request.method == .get) else {
      return Self.text(.forbidden, "Only the dashboard's own page may make this request.")
    }
    let uri = URI(request.path ?? "")
    let path = uri.path.fields(separator: "/").dropFirst()
    guard let given = path.first, isToken(given) else {
      return Self.text(.forbidden, "Open the URL that 'warren dashboard' printed.")
    }
    let rest = Array(path.dropFirst())
    let target = uri.queryParameters["name"].flatMap { $0.isEmpty ? nil : String($0) }
    if rest.count == 2, rest[0] == "actions" {
      guard request.method == .post else { return Self.text(.methodNotAllowed, "An action needs POST.") }
      return await perform(DashboardAction(rest[1], value: uri.queryParameters["value"].map(String.init)), on: target)
    }
    guard request.method == .get else { return Self.text(.methodNotAllowed, "This path needs GET.") }
    if rest.isEmpty { return Response(status: .found, headers: [.location: "/\(token)/"]) }
    if rest.count == 2, rest[0] == "feeds", let feed = DashboardFeed(rest[1], of: target) { return stream(feed) }
    guard rest.count == 1, let asset = DashboardAsset(named: String(rest[0])) else {
      return Self.text(.notFound, "There is no such page.")
    }
    return Response(
      status: .ok, headers: [.contentType: asset.type], body: ResponseBody(byteBuffer: ByteBuffer(bytes: asset.bytes)))
  }

  private func perform(_ action: DashboardAction?, on target: String?) async -> Response {
    if isReadOnly { return Self.text(.forbidden, "The dashboard is read-only; start it without --read-only.") }
    guard let action, let target else {
      return Self.text(.badRequest, "Unknown action, or its name or number is missing.")
    }
    do { try await backend.perform(action, on: target) } catch {
      return Self.text(.conflict, WarrenError.message(of: error))
    }
    return Response(status: .noContent)
  }

  /// https://html.spec.whatwg.org/multipage/server-sent-events.html
  private func stream(_ feed: DashboardFeed) -> Response {
    let body = ResponseBody { writer in
      let settings = try SettingsEvent(readOnly: isReadOnly).json()
      try await writer.write(ByteBuffer(string: "retry: 1000\nevent: settings\ndata: \(settings)\n\n"))
      // It has no buffer: a slow browser slows its feed down.
      let events = AsyncChannel<String>()
      try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask {
          await backend.follow(feed) { await events.send("event: \($0)\ndata: \($1)\n\n") }
          events.finish()
        }
        for await event in events { try await writer.write(ByteBuffer(string: event)) }
      }
      try await writer.finish(nil)
    }
    return Response(status: .ok, headers: [.contentType: "text/event-stream"], body: body)
  }

  /// In constant time.
  private func isToken(_ given: Substring) -> Bool {
    given.utf8.count == token.utf8.count && zip(given.utf8, token.utf8).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
  }

  private static func isLoopback(_ host: String) -> Bool {
    let parts = host.fields(separator: ":", maxSplits: 1)
    return ["127.0.0.1", "localhost"].contains(parts[0]) && parts.dropFirst().allSatisfy { UInt16($0) != nil }
  }

  private static func text(_ status: HTTPResponse.Status, _ text: String) -> Response {
    Response(status, type: "text/plain; charset=utf-8", text: text + "\n")
  }
}
