import ClusterModel
import ClusterStore
import Testing

@testable import Conditions
@testable import ManagerTestKit

@Suite struct LoginConditionTests {
  private var site: AlertSite

  init() throws {
    site = try AlertSite()
    try logIn("a", client: "Safari on iPhone, 10.0.0.2")
    try site.pass(350)
  }

  private mutating func logIn(_ serial: String, client: String) throws {
    var login = IssuedContext(
      serial: serial, name: "ann", role: .viewer, expiresAt: site.cluster.now + .seconds(400))
    login.isBrowser = true
    login.client = client
    try site.cluster.update { [login] in try $0.put(login) }
  }

  private mutating func use(_ serial: String) throws {
    var login = try #require(site.cluster.view.contexts[Identifier(serial)])
    login.lastUsedAt = site.cluster.now
    try site.cluster.update { [login] in try $0.put(login) }
  }

  @Test mutating func aLoginInUseIsReportedBeforeItsEndUntilThatBrowserHasANewOne() throws {
    #expect(site.kinds.isEmpty)
    try use("a")
    #expect(site.kinds == ["login-expiring"])
    try logIn("b", client: "Firefox on Linux, 10.0.0.3")
    #expect(site.kinds == ["login-expiring"])
    try logIn("c", client: "Safari on iPhone, 10.0.0.4")
    #expect(site.kinds.isEmpty)
  }
}
