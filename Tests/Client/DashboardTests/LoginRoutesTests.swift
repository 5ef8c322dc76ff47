import AccessControl
import ClusterModel
import ClusterSecurity
import Crypto
import Foundation
import GRPCCore
import HTTPTypes
import HummingbirdCore
import ManagerCore
import NodeMembership
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Dashboard
@testable import ManagerTestKit

/// The routes of the managers' dashboard, in front of a real manager's API. The cluster has the stacks `shop` and `blog`.
private struct Site: Sendable {
  static let password = "hunter2"

  let fixture: NetworkFixture
  let routes: LoginRoutes

  static func run(_ body: @Sendable (Site) async throws -> Void) async throws {
    try await NetworkFixture.run { fixture in
      _ = try await fixture.invite(.viewer, "first")
      for stack in ["shop", "blog"] { try await deploy(stack, in: fixture) }
      try await body(try Site(fixture))
    }
  }

  /// Each site stands for the process of another manager.
  init(_ fixture: NetworkFixture) throws {
    self.fixture = fixture
    let logins = BrowserLogins(
      keys: try #require(fixture.store.view.cluster?.dashboard).keys(fixture.sealer),
      verifier: CertificateVerifier(cluster: NetworkFixture.cluster, roots: try fixture.authority.trust.roots),
      manager: HostPort(host: "127.0.0.1", port: fixture.port), now: { fixture.clock.now })
    routes = LoginRoutes(logins: logins)
  }

  static func deploy(_ stack: String, in fixture: NetworkFixture) async throws {
    var change = Warren_V1_ServiceChange()
    change.spec.name = "\(stack)_web"
    change.spec.labels = [ServiceSpec.stackLabel: stack]
    change.spec.replicated.replicas = 1
    change.spec.task.container.image = "web"
    change.spec.task.container.env = ["COLOUR=\(password)"]
    var request = Warren_V1_ApplyServicesRequest()
    request.stack = stack
    request.intent.services = [change]
    try await WarrenClient.connected(to: fixture.socketPath, patience: NetworkFixture.patience) { [request] client in
      _ = try await client.call { try await $0.applyServices(request) }
    }
  }

  /// - Parameter until: ends the reading of a stream.
  func ask(
    _ method: HTTPRequest.Method, _ path: String, with credential: String?, headers: [String: String] = [:],
    until: @escaping (String) async throws -> Bool = { _ in false }
  ) async throws -> (status: Int, headers: HTTPFields, body: String) {
    var request = HTTPRequest(method: method, scheme: "https", authority: "10.0.0.1:24780", path: path)
    for (name, value) in headers.merging(credential.map { ["Warren-Login": $0] } ?? [:], uniquingKeysWith: { $1 }) {
      request.headerFields[try #require(HTTPField.Name(name))] = value
    }
    let response = await routes.respond(to: request)
    let body = BodyCollector(until: until)
    do { try await response.body.write(body) } catch is BodyCollector.Enough {}
    return (response.status.code, response.headers, body.text)
  }

  func logIn(_ role: IssuedContext.Role, _ name: String, stacks: [String] = []) async throws -> String {
    let answer = try await ask(.post, "/session/login", with: try await fixture.invite(role, name, stacks: stacks))
    try #require(answer.status == 200, "\(answer.body)")
    return String(answer.body.dropLast())
  }

  func status(ofFeedWith token: String) async throws -> Int {
    try await ask(.get, "/feeds/cluster", with: token) { _ in true }.status
  }

  var refusals: [String] { fixture.store.view.auditRecords.filter { $0.result == .denied }.map(\.action) }
}

@Suite(.timeLimit(.minutes(10))) struct LoginRoutesTests {
  /// Each feed, with the events that it must send before the test stops reading.
  private static let feeds: [String: [String]] = [
    "cluster": ["objects", "secrets", "managers", "status", "usage"], "overview": ["hosts", "events"],
    "volumes": ["volumes", "data"], "events": ["events"], "service?name=shop_web": ["service"],
    "stack?name=shop": ["stack", "operations", "hosts", "data"], "stack-history-1?name=shop": ["history"],
    "service-history-7?name=shop_web": ["history"], "logs?name=shop_web&search=x": ["searched"],
    "stack-logs?name=shop&search=x": ["searched"], "peers": ["caller"], "node?name=m1": ["events", "data"],
    "node-history-1?name=m1": ["history"], "stack-logs?name=shop&count=5": ["page"],
    "stack-moment?name=shop&at=2027-01-01T00:00:00Z": ["events"],
  ]

  private static func path(of action: DashboardAction, inStack stack: String) -> String {
    let name =
      switch action {
      case .drain, .activate, .planDrain: "m1"
      case .silence: "stack/\(stack)"
      default: action.rawValue.hasSuffix("-stack") ? stack : "\(stack)_web"
      }
    return "/actions/\(action.rawValue)?name=\(name)&value=1"
  }

  @Test func withoutALoginOnlyTheAssetsAreServed() async throws {
    try await Site.run { site in
      let before = site.fixture.store.view
      for credential in [nil, "", "00", try await site.fixture.invite(.admin, "code")] as [String?] {
        for feed in Self.feeds.keys {
          #expect(try await site.ask(.get, "/feeds/\(feed)", with: credential).status == 401, "\(feed)")
        }
        for path in DashboardAction.allCases.map({ Self.path(of: $0, inStack: "shop") }) + ["/session/logout"] {
          #expect(try await site.ask(.post, path, with: credential).status == 401, "\(path)")
        }
      }
      #expect(site.fixture.store.view.services == before.services)
      #expect(try await site.ask(.get, "/", with: nil).status == 200)
    }
  }

  @Test(arguments: IssuedContext.Role.allCases)
  func everyRoleCanReadDashboardFeedsButNotEnvironmentValues(_ role: IssuedContext.Role) async throws {
    try await Site.run { site in
      let token = try await site.logIn(role, "ann", stacks: role == .deployer ? ["shop"] : [])
      for (feed, events) in Self.feeds {
        let answer = try await site.ask(.get, "/feeds/\(feed)", with: token) { text in
          text.contains("event: failure") || events.allSatisfy { text.contains("event: \($0)\n") }
        }
        #expect(answer.status == 200 && !answer.body.contains("event: failure"), "\(feed): \(answer.body)")
        #expect(!answer.body.contains(Site.password), "\(feed)")
        if role == .deployer { #expect(!answer.body.contains("blog"), "\(feed)") }
      }
      #expect(site.refusals == [])
    }
  }

  @Test func aDeployerCannotReadDashboardDataOfAnotherStack() async throws {
    try await Site.run { site in
      let token = try await site.logIn(.deployer, "ann", stacks: ["shop"])
      for feed in ["service?name=blog_web", "stack?name=blog", "logs?name=blog_web", "stack-logs?name=blog"] {
        let answer = try await site.ask(.get, "/feeds/\(feed)", with: token) { $0.contains("event: failure") }
        #expect(answer.body.contains("event: failure") && !answer.body.contains("\"image"), "\(feed)")
      }
    }
  }

  @Test func anErrorSuggestsOnlyNamesThatTheCallerMaySee() async throws {
    try await Site.run { site in
      for (role, names) in [(IssuedContext.Role.admin, "blog_web or shop_web"), (.deployer, "shop_web")] {
        let token = try await site.logIn(role, "\(role)", stacks: role == .deployer ? ["shop"] : [])
        let answer = try await site.ask(.post, "/actions/stop?name=web", with: token)
        #expect(answer.body.contains("did you mean \(names)?"), "\(answer.body)")
      }
    }
  }

  @Test(arguments: IssuedContext.Role.allCases)
  func theDashboardOffersEachRoleExactlyTheActionsThatTheManagerAllows(_ role: IssuedContext.Role) async throws {
    let forAdministrators: Set<DashboardAction> = [
      .backUpStack, .backUpAll, .silence, .drain, .activate, .planDataRollback, .rollBackData, .planDrain,
    ]
    let withSpec: Set<DashboardAction> = [.scale, .restart]
    let all = Set(DashboardAction.allCases)
    let allowed = role == .viewer ? [] : all.subtracting(withSpec).subtracting(role == .admin ? [] : forAdministrators)
    try await Site.run { site in
      let token = try await site.logIn(role, "ann", stacks: role == .deployer ? ["shop"] : [])
      let caller = try await site.ask(.get, "/feeds/cluster", with: token) { _ in true }.body
      for action in DashboardAction.allCases {
        #expect(caller.contains("\"\(action.rawValue)\"") == allowed.contains(action), "\(action)")
        // These first read what a viewer may read, and here find nothing to change.
        let isPlan = action.rawValue.hasPrefix("plan-")
        if isPlan || [.checkStack, .checkAll, .updateAll, .rollBackData].contains(action) { continue }
        for stack in ["shop", "blog"] {
          let before = site.refusals.count
          let answer = try await site.ask(.post, Self.path(of: action, inStack: stack), with: token)
          let isForeign = role == .deployer && stack == "blog"
          // A deployer cannot list the services of another stack, so some of its actions end as for an unknown one.
          let wasRefused = site.refusals.count > before || answer.body.contains("there is no stack blog")
          #expect(wasRefused == (!allowed.contains(action) || isForeign), "\(action) of \(stack): \(answer.body)")
        }
      }
      let changers = site.fixture.store.view.auditRecords.filter { $0.action == "service stop" && $0.result == .ok }
      #expect(Set(changers.map(\.caller)) == (role == .viewer ? [] : ["ann"]))
    }
  }

  @Test func aBrowserMayRestoreOnlyTheCopyOfAnUpdate() throws {
    var request = Warren_V1_StartRestoreRequest()
    request.restore.scope = .stack
    request.restore.name = "shop"
    #expect(throws: WarrenError.self) { try BrowserLimits.check(request) }
    request.restore.rollback.to = 1
    try BrowserLimits.check(request)
    request.restore.rollback.replace = ["/srv"]
    #expect(throws: WarrenError.self) { try BrowserLimits.check(request) }
  }

  @Test func aLoginLinkUsedOnTwoManagersAtOnceWorksOnlyOnce() async throws {
    try await Site.run { site in
      let code = try await site.fixture.invite(.admin, "ann")
      async let first = site.ask(.post, "/session/login", with: code).status
      async let second = Site(site.fixture).ask(.post, "/session/login", with: code).status
      #expect(try await [first, second].sorted() == [200, 401])
      #expect(site.fixture.store.view.contexts.map(\.isBrowser) == [true])
    }
  }

  @Test func aLoginLinkStopsWorkingWhenItExpiresOrIsRevoked() async throws {
    try await Site.run { site in
      let withdrawn = try await site.fixture.invite(.admin, "bob")
      let late = try await site.fixture.invite(.admin, "ann")
      _ = try await site.fixture.store.update {
        try ContextRules.revoke("bob", withIssued: false, now: site.fixture.clock.now, in: &$0)
      }
      #expect(try await site.ask(.post, "/session/login", with: withdrawn).status == 401)
      site.fixture.clock.now = NetworkFixture.start + Invitations.lifetime
      #expect(try await site.ask(.post, "/session/login", with: late).status == 401)
      #expect(site.fixture.store.view.contexts.isEmpty)
    }
  }

  @Test func revokingALoginClosesItsOpenDashboardEventStream() async throws {
    try await Site.run { site in
      let token = try await site.logIn(.viewer, "ann")
      let answer = try await site.ask(.get, "/feeds/logs?name=shop_web", with: token) { _ in
        _ = try await site.fixture.store.update {
          try ContextRules.revoke("ann", withIssued: false, now: site.fixture.clock.now, in: &$0)
        }
        return false
      }
      #expect(answer.body.contains("event: logout"))
      #expect(try await site.status(ofFeedWith: token) == 401)
    }
  }

  @Test func aDashboardEventStreamClosesWhenItsLoginExpires() async throws {
    try await Site.run { site in
      let token = try await site.logIn(.admin, "ann")
      let end = NetworkFixture.start + NetworkFixture.loginValidity
      site.fixture.clock.now = end + .seconds(-1)
      let answer = try await site.ask(.get, "/feeds/logs?name=shop_web", with: token) { _ in
        site.fixture.clock.now = end + .seconds(60)
        return false
      }
      #expect(answer.body.contains("event: logout"))
      #expect(try await site.status(ofFeedWith: token) == 401)
    }
  }

  @Test(arguments: IssuedContext.Role.allCases)
  func aLogoutDoesNotRevokeOtherLoginsOfTheSameUser(_ role: IssuedContext.Role) async throws {
    try await Site.run { site in
      let stacks = role == .deployer ? ["shop"] : []
      let phone = try await site.logIn(role, "ann", stacks: stacks)
      let laptop = try await site.logIn(role, "ann", stacks: stacks)
      #expect(try await site.ask(.post, "/session/logout", with: phone).status == 204)
      #expect(try await Site(site.fixture).status(ofFeedWith: phone) == 401)
      #expect(try await site.status(ofFeedWith: laptop) == 200)
    }
  }

  @Test func disablingTheDashboardRevokesEveryLogin() async throws {
    try await Site.run { site in
      let token = try await site.logIn(.admin, "ann")
      let revoked = try await site.fixture.store.update {
        try DashboardRules.disable(now: site.fixture.clock.now, in: &$0)
      }
      #expect(revoked == 1)
      #expect(try await site.status(ofFeedWith: token) == 401)
    }
  }

  @Test func aBrowserLoginIsRefusedWithABrowserSpecificMessageAfterCARotation() async throws {
    try await Site.run { site in
      let token = try await site.logIn(.admin, "ann")
      try await site.fixture.admission.rotateAuthority()
      let answer = try await site.ask(.get, "/feeds/cluster", with: token) { _ in true }
      #expect(answer.status == 401 && answer.body.hasPrefix("this browser's login"))
    }
  }

  @Test func aLoginLinkStopsWorkingAfterCARotation() async throws {
    try await Site.run { site in
      let code = try await site.fixture.invite(.admin, "ann")
      try await site.fixture.admission.rotateAuthority()
      #expect(try await site.ask(.post, "/session/login", with: code).status == 401)
      #expect(site.fixture.store.view.contexts.isEmpty)
    }
  }

  @Test(arguments: ["same-site", "cross-site"]) func crossOriginReadsAndActionsAreForbidden(_ origin: String)
    async throws
  {
    try await Site.run { site in
      let token = try await site.logIn(.admin, "ann")
      let headers = ["Sec-Fetch-Site": origin, "Origin": "https://10.0.0.1:8443"]
      let requests: [(HTTPRequest.Method, String)] = [
        (.get, "/feeds/cluster"), (.post, "/actions/stop-stack?name=shop"), (.options, "/actions/stop-stack"),
      ]
      for (method, path) in requests {
        let answer = try await site.ask(method, path, with: token, headers: headers)
        #expect(answer.status == 403 && answer.headers[.accessControlAllowOrigin] == nil)
      }
    }
  }

  @Test func loggingInNeedsNoCookieAndWorksBehindAHostRewritingProxy() async throws {
    try await Site.run { site in
      let headers = [
        "Sec-Fetch-Site": "same-origin", "Origin": "https://warren.example.com", "Authorization": "Basic x",
      ]
      let login = try await site.ask(
        .post, "/session/login", with: try await site.fixture.invite(.admin, "ann"), headers: headers)
      #expect(login.status == 200 && login.headers[.setCookie] == nil)
      let token = String(login.body.dropLast())
      #expect(try await site.ask(.post, "/actions/stop-stack?name=shop", with: token, headers: headers).status == 204)
    }
  }

  @Test func aDeployerWithManyStacksGetsAShortLoginToken() async throws {
    try await Site.run { site in
      let stacks = (1...40).map { "a-stack-with-a-rather-long-name-\($0)" }
      for stack in stacks { try await Site.deploy(stack, in: site.fixture) }
      let token = try await site.logIn(.deployer, "ann", stacks: stacks)
      #expect(token.utf8.count < 2048)
      #expect(try await site.status(ofFeedWith: token) == 200)
    }
  }

  @Test func aFloodOfFailedLoginsDoesNotBlockValidLoginsOrNodeJoins() async throws {
    try await Site.run { site in
      let spent = try await site.fixture.invite(.admin, "mallory")
      _ = try await site.ask(.post, "/session/login", with: spent)
      let other = try Site(site.fixture)
      for round in 0..<(3 * JoinThrottle.burst) {
        for code in [spent, "\(round)" + spent.dropFirst(), String(spent.dropLast(2))] {
          #expect(try await other.ask(.post, "/session/login", with: code).status == 401)
        }
      }
      #expect(try await site.status(ofFeedWith: try await other.logIn(.viewer, "ann")) == 200)
      // Failures that do reach the manager, from the same address, are counted apart from those of joining.
      let signing = try CertificateRequest.make(for: "browser", key: .init())
      try await site.fixture.connected(nil) { stub in
        for _ in 0..<(2 * JoinThrottle.burst) {
          _ = try? await stub.acceptInvitation(.with { $0.certificateRequest = .init(signing) })
        }
      }
      _ = try await site.fixture.join("w1", token: try await site.fixture.token()).run()
      #expect(site.fixture.store.view.node("w1") != nil)
    }
  }
}
