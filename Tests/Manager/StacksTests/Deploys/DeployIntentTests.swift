import ClusterModel
import ClusterStore
import OCI
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

@Suite struct DeployIntentTests {
  private var fixture: StackFixture
  private var file = StackFixture.File(services: [StackFixture.service("web")])

  init() throws { fixture = try StackFixture() }

  private func request() -> Warren_V1_ApplyServicesRequest {
    var request = fixture.request(file)
    request.intent.services = request.changes
    request.changes = []
    for index in request.intent.services.indices { request.intent.services[index].version = 0 }
    return request
  }

  @discardableResult
  private mutating func deploy(_ edit: (inout Warren_V1_ApplyServicesRequest) -> Void = { _ in }) throws -> [Finding] {
    var request = request()
    edit(&request)
    let outcome = try fixture.commit(request)
    try fixture.settle()
    return outcome.findings
  }

  private func container(_ name: String = "web") throws -> ContainerSpec {
    try fixture.service(name).spec.task.container
  }

  @Test mutating func aScopedDeployLeavesOtherServicesAndTheirSecretsAlone() throws {
    file = StackFixture.database()
    file.services.append(StackFixture.service("web"))
    try deploy()
    let db = try fixture.service("db")
    file.secrets["key"] = "two"
    file.services[0].task.container.image = "app:2"
    let findings = try deploy {
      $0.pruneStack = "shop"
      $0.intent.scope.names = ["web"]
      $0.intent.scope.recreated = ["web"]
    }
    #expect(!findings.contains { $0.isChange })
    #expect(try fixture.service("db") == db)
    #expect(try fixture.secret(of: "db") == "one")
    #expect(try fixture.service("web").revision == 2)
  }

  @Test mutating func aDeployThatKeepsTheOldSpecStillStartsAStoppedService() throws {
    try deploy {
      $0.intent.scope.names = ["web"]
      $0.intent.scope.noStart = true
      $0.intent.startExited = true
    }
    #expect(fixture.started.isEmpty)
    file.services[0].task.container.image = "app:2"
    try deploy {
      $0.intent.scope.names = ["web"]
      $0.intent.scope.keepTemplates = true
      $0.intent.startExited = true
    }
    #expect(fixture.started == ["app:1"])
  }

  @Test(arguments: [false, true])
  mutating func aDeployRerunsAFinishedJobOnlyIfAskedToStartExitedServices(startsExited: Bool) throws {
    file.services[0].task.restart.condition = .none
    try deploy()
    try deploy { $0.intent.startExited = startsExited }
    #expect(fixture.started.count == (startsExited ? 2 : 1))
  }

  @Test mutating func aDeployKeepsThePullPolicyUnlessTheFileStatesOne() throws {
    file.services[0].task.container.options.pullPolicy = .always
    try deploy { $0.intent.pullMissing = true }
    try deploy()
    #expect(try container().options.pullPolicy == .missing)
    try deploy { $0.intent.services[0].statesPullPolicy = true }
    #expect(try container().options.pullPolicy == .always)
  }

  @Test mutating func aDeployRequiresOneBuildOfAnImageAndUsesItForEveryServiceWithThatImageName() throws {
    file.services = ["web", "worker"].map { StackFixture.service($0, image: "localhost/web") }
    var request = request()
    request.intent.services[0].buildRepository = "localhost/web"
    let unbuilt = try Deploy(request) { .random() }
    let view = fixture.view
    #expect(throws: WarrenError.self) { try unbuilt.decided(in: view) }
    for image in ["localhost/web:1", ""] {
      request.intent.services[0].builtImage = image
      try fixture.commit(request)
      #expect(try [container(), container("worker")].map(\.image) == ["localhost/web:1", "localhost/web:1"])
    }
  }

  @Test mutating func aBuildIsNotKeptAfterTheServicesImageKeyHasChanged() throws {
    let build = BuildName(repository: "localhost/web", id: "a", for: "own:1").description
    for (image, built, expected) in [("own:1", build, build), ("own:1", "", build), ("own:2", "", "own:2")] {
      file.services = [StackFixture.service("web", image: image)]
      var request = request()
      request.intent.services[0].buildRepository = "localhost/web"
      request.intent.services[0].builtImage = built
      try fixture.commit(request)
      #expect(try container().image == expected)
    }
  }

  @Test(arguments: ["n1", "n2"])
  mutating func aServiceWithALoopbackPortStaysOnTheNodeWhereItWasFirstDeployed(node: String) throws {
    try fixture.cluster.addNode("n2")
    try fixture.cluster.update { transaction in
      var second = try #require(transaction.view.node("n2"))
      second.description.underlay = Underlay(publicKey: [2])
      try transaction.put(second)
      try AddressRules.admitNodesToNetwork(in: &transaction)
    }
    fixture.connected.insert("n2")
    file.services[0].task.ports = [PublishedPort(hostIP: "127.0.0.1", hostPort: 8001, containerPort: 80)]
    try deploy { $0.localNodeID = node }
    file.services[0].task.container.image = "app:2"
    try deploy { $0.localNodeID = node == "n1" ? "n2" : "n1" }
    let nodes = Set(fixture.view.tasks.map(\.nodeID))
    #expect(nodes == [NodeID(node)])
  }

  @Test mutating func aPortReservedByWarrenIsNotPublishedOnTheMesh() throws {
    var node = try #require(fixture.view.node("n1"))
    node.roles.insert(.manager)
    node.apiAddress = "n1:9000"
    try fixture.cluster.update { try $0.put(node) }
    var port = PublishedPort(hostPort: 9000, containerPort: 80)
    port.isMesh = true
    file.services[0].task.ports = [port]
    let decided = try Deploy(request()) { .random() }.decided(in: fixture.view)
    #expect(decided.specs[0].task.ports.map(\.isMesh) == [false] && decided.remarks.map(\.kind) == [.portTaken])
  }

  @Test mutating func applyKeepsALegacyBindMountAsItIsAndWarnsOnlyIfAnotherSettingChanges() throws {
    file.services[0].task.container.mounts = [Mount(kind: .bind, source: "/srv", target: "/srv", readOnly: true)]
    try deploy()
    file.services[0].task.container.mounts[0].createsSource = true
    var request = request()
    request.stack = ""
    request.intent.services[0].fromCompose = true
    let same = try Deploy(request) { .random() }.decided(in: fixture.view)
    #expect(same.specs[0].task.container.mounts.map(\.createsSource) == [false] && same.remarks.isEmpty)
    request.intent.services[0].spec.task.container.image = "other"
    let other = try Deploy(request) { .random() }.decided(in: fixture.view)
    #expect(other.remarks.map(\.kind) == [.overwritten])
  }

  @Test mutating func switchingFromSwarmToComposeDefaultsWarnsOnce() throws {
    try deploy()
    file.services[0].task.container.options.keepsFiles = true
    file.services[0].task.container.allowNewPrivileges = true
    file.services[0].task.restart.condition = .onFailure
    let changed = try deploy()
    #expect(changed.map(\.kind) == [.lifeCycleChanged])
    for words in ["to Compose's", "now survive a restart", "no longer restarted", "now gain privileges"] {
      #expect(changed.first?.text.contains(words) == true)
    }
    let again = try deploy()
    #expect(again.isEmpty)
  }

  @Test mutating func aFinishedJobOfTheSecondReleaseDoesNotRunAgainForTodaysDefaults() throws {
    file.services[0].task.restart.condition = .none
    file.services[0].task.network = .host
    file.services[0].task.container.capAdd = ["NET_ADMIN"]
    file.services[0].task.container.capDrop = ["NET_ADMIN"]
    try deploy()
    file.services[0].task.container.options.keepsFiles = true
    file.services[0].task.container.options.cpuShares = 512
    file.services[0].task.container.hostname = "{{.Node.Hostname}}"
    file.services[0].task.container.capDrop = []
    try deploy()
    #expect(fixture.started.count == 1)
    file.services[0].task.container.args = ["again"]
    try deploy()
    #expect(fixture.started.count == 2)
  }

  @Test(arguments: [["private", "back"], ["closed", "private", "back"]])
  mutating func aPortStaysOnTheAddressOfItsPreferredNetwork(order: [String]) throws {
    var bound = ClusterNetwork(id: "p", name: "private")
    bound.labels[ClusterNetwork.hostAddressLabel] = "127.0.0.1"
    var closed = ClusterNetwork(id: "i", name: "closed")
    closed.isInternal = true
    try fixture.cluster.update { for network in [bound, closed] { try NetworkRules.create(network, in: &$0) } }
    file.networks = ["back"]
    file.externals = ["private", "closed"].map { ObjectName(.network, $0) }
    file.services[0].task.networks = order.map { NetworkAttachment(name: $0) }
    file.services[0].task.ports = [PublishedPort(hostPort: 8000, containerPort: 80)]
    try deploy { $0.intent.services[0].gatewayOrder = order }
    #expect(try fixture.service(file.services[0].name).spec.task.ports.map(\.hostIP) == ["127.0.0.1"])
  }
}
