import ClusterModel
import Testing

@testable import ClusterStore
@testable import Conditions
@testable import Ingress
@testable import ManagerTestKit

@Suite struct PublishingTests {
  private func enabled() throws -> StackFixture {
    var fixture = try StackFixture()
    try fixture.enableIngress()
    return fixture
  }

  @Test func aHostNameMovesBetweenServicesInOneDeployWithoutRestarts() throws {
    var fixture = try enabled()
    try fixture.publish(StackFixture.published("a"), StackFixture.published("b", "x.test:80"))
    let tasks = Set(fixture.view.tasks.map(\.id))
    try fixture.publish(StackFixture.published("a", "x.test:80"), StackFixture.published("b"))
    #expect(fixture.view.ingressHosts.map(\.id) == ["x.test a"])
    #expect(Set(fixture.view.tasks.map(\.id)) == tasks)
    try fixture.publish(StackFixture.published("renamed", "x.test:80"))
    #expect(fixture.view.ingressHosts.map(\.id) == ["x.test renamed"])
  }

  @Test func aRollbackCannotTakeAHostNameBackFromAnotherStack() throws {
    var fixture = try enabled()
    try fixture.publish(StackFixture.published("a", "x.test:80"))
    try fixture.publish(StackFixture.published("a"))
    try fixture.publish(StackFixture.published("b", "x.test:80"), stack: "other")
    let error = #expect(throws: WarrenError.self) { try fixture.rollBack() }
    #expect(error?.code == .alreadyExists)
  }

  @Test func theSecondOfTwoConcurrentClaimsToAHostNameIsRejected() throws {
    var view = try enabled().view
    var commands: [StoreCommand] = []
    for name in ["a", "b"] {
      var transaction = StoreTransaction(base: view)
      try transaction.put(ClusterService(id: ServiceID(name), spec: try StackFixture.published(name, "x.test:80")))
      _ = try IngressRules.claimHosts(of: [ServiceID(name)], in: &transaction)
      commands.append(transaction.command(at: .epoch))
    }
    _ = try view.apply(commands[0], index: 9000)
    #expect(throws: StoreRejection.self) { try view.apply(commands[1], index: 9001) }
  }

  @Test func servicesShareAHostNameOnlyIfTheirRulesDifferInPath() throws {
    var fixture = try enabled()
    let api = StackFixture.labelled("api", rule: "Host(`x.test`) && PathPrefix(`/api`)")
    try fixture.publish(StackFixture.published("a", "x.test:80"), api)
    let refused = [
      StackFixture.labelled("b", rule: "Host(`y.test`) || Host(\"X.test\")"),
      StackFixture.labelled("b", rule: "Host(`x.test`) && PathPrefix(`/`)"),
      StackFixture.labelled("b", rule: "PathPrefix(`/api`)&&Host(`x.test`)"),
      StackFixture.labelled("b", rule: "Host(`y.test`)", router: "api"),
    ]
    for spec in refused {
      let error = #expect(throws: WarrenError.self) { try fixture.publish(spec, stack: "other") }
      #expect(error?.code == .alreadyExists)
    }
  }

  @Test func traefikLabelsAreIgnoredUntilTheIngressIsEnabled() throws {
    var fixture = try StackFixture()
    let labelled = StackFixture.labelled("b", rule: "Host(`x.test`)")
    let warnings = try fixture.publish(StackFixture.published("a", "x.test:80"), labelled)
    #expect(warnings.map(\.text) == ["x.test is not served: \(IngressHost.offProblem)"])
    #expect(fixture.view.ingressHosts.isEmpty)
    let conflicts = try fixture.enableIngress()
    #expect(conflicts.map(\.object.name) == ["a", "b"])
    let conditions = IngressConditions.find(ConditionInputs(view: fixture.view, now: fixture.cluster.now))
    #expect(conditions.map(\.kind) == ["route-broken", "route-broken"])
  }

  @Test func theIngressIgnoresTraefikLabelsIfAUserRunsTheirOwnTraefik() throws {
    var fixture = try enabled()
    let own = StackFixture.service("own", image: "docker.io/traefik:v2")
    try fixture.publish(own, StackFixture.labelled("b", rule: "Host(`y.test`)"), StackFixture.published("a", "x.test"))
    #expect(fixture.view.ingressHosts.map(\.name) == ["x.test"])
  }

  @Test func deployingAUsersOwnTraefikWarnsOfHostNamesThatTheIngressStopsServing() throws {
    var fixture = try enabled()
    var guarded = StackFixture.labelled("a", rule: "Host(`x.test`) && PathPrefix(`/admin`)")
    guarded.https = [try HTTPSName("x.test:80")]
    try fixture.publish(guarded, StackFixture.labelled("b", rule: "Host(`y.test`)"))
    let warnings = try fixture.publish(StackFixture.service("own", image: "traefik:v2"), stack: "other")
    #expect(warnings.map(\.text) == ["y.test is not served: its labels are now left to the Traefik of service own"])
    #expect(fixture.view.publishedServices.first?.labels?.routers.count == 1)
  }

  @Test func twoServicesMayDefineTheSameTraefikMiddlewareOnlyWithIdenticalSettings() throws {
    func stripping(_ prefix: String, in name: String) -> ServiceSpec {
      var spec = StackFixture.labelled(name, rule: "Host(`\(name).test`)")
      spec.labels["traefik.http.middlewares.strip.stripprefix.prefixes"] = prefix
      return spec
    }
    var fixture = try enabled()
    let warnings = try fixture.publish(stripping("/api", in: "a"), stripping("/api", in: "b"))
    #expect(warnings.isEmpty)
    let error = #expect(throws: WarrenError.self) { try fixture.publish(stripping("/v2", in: "c"), stack: "other") }
    #expect(error?.code == .alreadyExists)
  }

  @Test(arguments: [
    ["routers.a.rule", "Host('x.test')", "single quotes"], ["routers.a.service", "none", "does not exist"],
    ["routers.a.tls.options", "modern@file", "no TLS options"], ["routers.a.middleware", "auth", "spelling"],
    ["services.a.loadbalancer.server.port", "8088", "port on the node"],
  ])
  func aCommonMistakeInATraefikLabelGivesAWarning(_ row: [String]) throws {
    var fixture = try enabled()
    var spec = StackFixture.labelled("a", rule: "Host(`x.test`)")
    spec.task.ports = [PublishedPort(hostPort: 8088, containerPort: 80)]
    spec.labels["traefik.http.\(row[0])"] = row[1]
    let warnings = try fixture.publish(spec)
    #expect(warnings.first?.text.contains(row[2]) == true)
  }

  @Test func theIngressTargetPortDefaultsToExposeThenPublishedPortsThenTheImagesPorts() throws {
    var fixture = try enabled()
    var spec = try StackFixture.published("a", "x.test")
    try fixture.publish(spec)
    #expect(fixture.view.ingressHosts.map(\.problem) == ["the service exposes no HTTP port; write x.test:PORT"])
    var task = try fixture.runningTasks(of: "a")[0]
    task.status.exposedPorts = ["22/tcp", "3000/tcp", "53/udp"]
    try fixture.cluster.update { try $0.put(task) }
    #expect(fixture.view.ingressHosts.map(\.port) == [3000])
    spec.task.ports = [PublishedPort(hostPort: 9000, containerPort: 81)]
    try fixture.publish(spec)
    #expect(fixture.view.ingressHosts.map(\.port) == [81])
    spec.task.container.options.exposedPorts = ["82/tcp"]
    try fixture.publish(spec)
    #expect(fixture.view.ingressHosts.map(\.port) == [82])
    spec.task.container.options.exposedPorts.append("83/tcp")
    let error = #expect(throws: WarrenError.self) { try fixture.publish(spec) }
    #expect(error?.message.contains("ports 82, 83") == true)
  }

  @Test func ingressRoutesAreSentToANodeWithAnOrphanedProxyTaskButNotToAnExcludedNode() throws {
    var fixture = try StackFixture()
    try fixture.enableIngress { $0.constraints = ["node.id==n1"] }
    try fixture.publish(StackFixture.published("a", "x.test:80"))
    try fixture.cluster.addNode("n2")
    var task = try fixture.runningTasks(of: IngressProxy.service)[0]
    task.status.state = .orphaned
    try fixture.cluster.update { try $0.put(task) }
    let projection = IngressProjection(fixture.view, sealer: fixture.sealer)
    #expect(projection.records(of: "n1", in: fixture.view).count == 1)
    #expect(projection.records(of: "n2", in: fixture.view).isEmpty)
  }

  @Test func anOutdatedNodeKeepsItsIngressRecords() throws {
    var fixture = try enabled()
    try fixture.addWorker("n2")
    try fixture.publish(StackFixture.published("a", "x.test:80"))
    func records(_ fixture: StackFixture) -> [IngressRecord] {
      IngressProjection(fixture.view, sealer: fixture.sealer).records(of: "n2", in: fixture.view)
    }
    let before = records(fixture)
    var node = try #require(fixture.view.node("n2"))
    node.description.featureLevel = .outdated
    try fixture.cluster.update { try $0.put(node) }
    #expect(before.contains(.peers) && records(fixture) == before)
  }

  @Test func publishedServicesAndRoutesAreVisibleOnlyToTheProxy() throws {
    var fixture = try enabled()
    let guest = try StackFixture.published("guest", "y.test:80") {
      $0.task.network = .none
      $0.task.networkOf = "vpn"
    }
    try fixture.publish(StackFixture.published("a", "x.test:80"), StackFixture.service("vpn"), guest)
    let projection = IngressProjection(fixture.view, sealer: fixture.sealer)
    let networks = try ["a", "vpn", IngressProxy.service].map {
      Set(projection.reach.networks(of: try fixture.service($0).id))
    }
    try #require(networks.map(\.count) == [1, 1, 2])
    #expect(networks[0].union(networks[1]) == networks[2])
    #expect(projection.records(of: "n1", in: fixture.view).count == 2)
    #expect(projection.records(of: "n2", in: fixture.view).isEmpty)
  }
}
