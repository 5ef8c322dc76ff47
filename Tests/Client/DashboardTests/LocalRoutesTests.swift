import ClusterModel
import HTTPTypes
import HummingbirdCore
import Synchronization
import Testing
import WarrenProto

@testable import Dashboard

private final class FakeBackend: DashboardBackend {
  let calls = Mutex<[String]>([])

  func follow(_ feed: DashboardFeed, as caller: DashboardCaller, send: @escaping Send) async {
    calls.withLock { $0.append("\(feed)") }
    await send("objects", "{}")
  }

  func perform(_ action: DashboardAction, on target: String, value: UInt32) throws -> ActionReceipt {
    if target == "missing" { throw WarrenError(.notFound, "there is no service missing") }
    calls.withLock { $0.append("\(action) \(value) \(target)") }
    return ActionReceipt()
  }

  func report(_ work: ActionReceipt.Work, send: @escaping Send) async { calls.withLock { $0.append("\(work)") } }
}

@Suite struct LocalRoutesTests {
  private static let origin = "http://127.0.0.1:4000"
  private let backend = FakeBackend()
  private var calls: [String] { backend.calls.withLock { $0 } }

  /// TOKEN in the path stands for the right one.
  private func ask(
    _ method: HTTPRequest.Method, _ path: String, host: String? = "127.0.0.1:4000", origin: String? = nil,
    isReadOnly: Bool = false
  ) async throws -> (status: Int, headers: HTTPFields, body: String) {
    let caller = Warren_V1_GetCallerResponse.with { $0.methods = Warren_V1_WarrenAPI.Method.descriptors.map(\.method) }
    let routes = LocalRoutes(
      backend: backend, caller: DashboardCaller(caller, isReadOnly: isReadOnly), isReadOnly: isReadOnly)
    var request = HTTPRequest(
      method: method, scheme: "http", authority: host, path: path.replacing("TOKEN", with: routes.token))
    request.headerFields[.origin] = origin
    let response = await routes.respond(to: request)
    let body = BodyCollector()
    try await response.body.write(body)
    return (response.status.code, response.headers, body.text)
  }

  @Test func thePageAndEveryModuleThatItImportsAreServed() async throws {
    let page = try await ask(.get, "/TOKEN/")
    #expect(page.headers[.contentType] == "text/html; charset=utf-8")
    #expect(page.headers[.contentSecurityPolicy]?.hasPrefix("default-src 'none'; script-src 'self';") == true)
    var (pending, seen) = (page.body.matches(of: /(?:src|href)="(\w+\.\w+)"/).map(\.1), Set<Substring>())
    while let name = pending.popLast() {
      guard seen.insert(name).inserted else { continue }
      let asset = try await ask(.get, "/TOKEN/\(name)")
      #expect(asset.status == 200, "\(name)")
      pending += asset.body.matches(of: /from '\.\/(.+?)'/).map(\.1)
    }
    #expect(seen.isSuperset(of: ["style.css", "app.js", "charts.js"]))
  }

  @Test(arguments: [
    "/", "", "//", "/app.js", "/feeds/cluster", "/TOKENx/", "/x/TOKEN/",
    "/00000000000000000000000000000000/feeds/cluster",
  ])
  func nothingIsServedWithoutTheToken(path: String) async throws {
    #expect(try await ask(.get, path).status == 403)
    #expect(calls.isEmpty)
  }

  @Test(arguments: [nil, "", "example.com:4000", "127.0.0.1.example.com", "localhost:4000@example.com", "localhost:"])
  func aRequestWithAForeignHostHeaderIsRefused(host: String?) async throws {
    #expect(try await ask(.get, "/TOKEN/", host: host).status == 403)
  }

  @Test func aRequestThroughAForwardedPortIsAccepted() async throws {
    #expect(
      try await ask(.post, "/TOKEN/actions/drain?name=n1", host: "localhost:9", origin: "http://localhost:9").status
        == 204)
  }

  @Test(arguments: [nil, "null", "http://example.com", "http://127.0.0.1:4001"])
  func anActionFromAnotherOriginIsRefused(origin: String?) async throws {
    #expect(try await ask(.post, "/TOKEN/actions/restart?name=web", origin: origin).status == 403)
    if origin != nil { #expect(try await ask(.get, "/TOKEN/feeds/cluster", origin: origin).status == 403) }
    #expect(calls.isEmpty)
  }

  @Test func dashboardActionsCallTheCluster() async throws {
    for action in ["scale?name=web&value=3", "rollback?name=web&value=2", "promote?name=a%20b"] {
      #expect(try await ask(.post, "/TOKEN/actions/\(action)", origin: Self.origin).status == 204)
    }
    #expect(calls == ["scale 3 web", "rollBack 2 web", "promote 0 a b"])
    let refused = try await ask(.post, "/TOKEN/actions/restart?name=missing", origin: Self.origin)
    #expect(refused.status == 409 && refused.body == "there is no service missing\n")
  }

  @Test func badActionsChangeNothing() async throws {
    for action in [
      "scale?name=web", "scale?name=web&value=-1", "scale?name=web&value=NaN", "restart", "restart?name=",
      "delete?name=web",
    ] {
      #expect(try await ask(.post, "/TOKEN/actions/\(action)", origin: Self.origin).status == 400)
    }
    #expect(try await ask(.get, "/TOKEN/actions/restart?name=web").status == 405)
    #expect(
      try await ask(.post, "/TOKEN/actions/restart?name=web", origin: Self.origin, isReadOnly: true).status == 403)
    #expect(calls.isEmpty)
  }

  @Test func aDashboardFeedIsServedAsServerSentEvents() async throws {
    let feed = try await ask(.get, "/TOKEN/feeds/service?name=web", isReadOnly: true)
    #expect(feed.headers[.contentType] == "text/event-stream")
    #expect(feed.body.hasPrefix("event: caller\ndata: {\"actions\":[],"))
    #expect(feed.body.hasSuffix("}\n\nevent: objects\ndata: {}\n\n"))
    #expect(calls == [#"service("web")"#])
    for path in ["feeds/service", "feeds/other", "../etc/passwd", "other.js"] {
      #expect(try await ask(.get, "/TOKEN/\(path)").status == 404)
    }
  }
}
