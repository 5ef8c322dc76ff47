import ClusterModel
import ClusterStore
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit
@testable import Stacks

/// What `compose up` decides for its stack: the life cycle, the scripts, the ports' nodes and the machines.
@Suite struct ProjectTests {
  private var fixture: StackFixture
  private var web = StackFixture.service("web") { $0.task.ports = [PublishedPort(hostPort: 80, containerPort: 80)] }
  private var cron = StackFixture.service("cron")

  init() throws {
    fixture = try StackFixture()
    try fixture.addWorker("n2")
  }

  @discardableResult
  private mutating func deploy(byUp: Bool = true, from node: String = "n1", isOld: Bool = false) throws -> [Finding] {
    var request = fixture.request(StackFixture.File(services: [web, cron]))
    request.intent.services = exchange(&request.changes, with: [])
    for index in request.intent.services.indices where !isOld {
      request.intent.services[index].lifeCycle.statesRestart = true
    }
    request.intent.fromComposeUp = byUp
    request.localNodeID = node
    let context = Deploy.Context(sealer: fixture.sealer, now: fixture.cluster.now)
    var deploy = try Deploy(request) { .random() }.decided(in: fixture.view)
    deploy.isByAdministrator = true
    let outcome = try fixture.cluster.update { [deploy] in try deploy.apply(to: &$0, context) }
    try fixture.settle()
    return outcome.findings
  }

  private func audience() throws -> [NodeID]? { try fixture.service("web").spec.task.ports[0].audience }

  @Test(arguments: [true, false])
  mutating func theCommandThatCreatesTheStackDecidesItsLifeCycle(byUp: Bool) throws {
    try deploy(byUp: byUp)
    try deploy(byUp: !byUp)
    let cron = try fixture.service("cron")
    #expect(cron.spec.task.followsCompose == byUp && cron.isScript == byUp && cron.revision == 1)
    #expect(try audience() == (byUp ? ["n1"] : nil) && !fixture.service("web").isScript)
  }

  @Test mutating func aDeletedProjectCanComeBackAsAStack() throws {
    try deploy()
    try fixture.delete()
    try deploy(byUp: false)
    #expect(try !fixture.service("cron").spec.task.followsCompose)
  }

  @Test mutating func anOlderClientCannotGiveAProjectSwarmsLifeCycle() throws {
    try deploy()
    #expect(throws: WarrenError.self) { try deploy(byUp: false, isOld: true) }
  }

  @Test mutating func aDependantEndsAScriptWithoutReplacingIt() throws {
    try deploy()
    let task = try #require(try fixture.runningTasks(of: "cron").first)
    web.startsAfter = ["cron"]
    try deploy()
    let same = try #require(fixture.view.task(task.id))
    #expect(try !fixture.service("cron").isScript)
    #expect(task.isScript && same.isMeantToRun && !same.isScript)
  }

  @Test mutating func onlyAChangedKeyOrConstraintChangesThePublicNodes() throws {
    #expect(try deploy().contains { $0.kind == .portAudience })
    web.task.container.image = "app:2"
    #expect(try !deploy(from: "n2").contains { $0.kind == .portAudience })
    #expect(try audience() == ["n1"])
    web.task.placement.constraints = ["node.id==n2"]
    try deploy(from: "")
    #expect(try audience() == ["n2"])
    web.task.ports[0].isPublic = true
    try deploy(from: "")
    #expect(try audience() == nil)
    try fixture.rollBack()
    #expect(try audience() == ["n2"])
  }

  @Test mutating func aPortThatAFlagAddsGetsTheNodesOfTheOthers() throws {
    try deploy()
    try fixture.update("web") { $0.task.ports.append(PublishedPort(hostPort: 81, containerPort: 80)) }
    #expect(try fixture.service("web").spec.task.ports.map(\.audience) == [["n1"], ["n1"]])
  }

  @Test mutating func anotherMachineHasToNameTheStackOnce() throws {
    try deploy()
    var request = Warren_V1_ClaimStackRequest.with {
      $0.name = "shop"
      $0.hostname = "laptop"
    }
    func claim(isNamed: Bool) -> Bool {
      request.named = isNamed
      let sealer = fixture.sealer
      return (try? fixture.cluster.update { try StackMachines.claim(request, sealer: sealer, in: &$0) }) != nil
    }
    let results = [false, true, false].map(claim)
    #expect(results == [false, true, true] && fixture.view.stack("shop")?.machines == ["n1", "laptop"])
  }
}
