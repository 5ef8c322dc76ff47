import ClusterModel
import ClusterStore
import Testing
import WarrenAPI
import WarrenProto

@testable import Dispatching
@testable import ManagerTestKit
@testable import Stacks

@Suite struct OneOffTests {
  private var stack: StackFixture

  init() throws { stack = try StackFixture() }

  @discardableResult
  private mutating func run(
    from file: StackFixture.File? = nil, _ edit: (inout Warren_V1_StartRunRequest) -> Void = { _ in }
  ) throws -> ClusterTask {
    var request = Warren_V1_StartRunRequest()
    request.service = "db"
    if let file { request.declared = stack.request(file) }
    edit(&request)
    let id = TaskID.random()
    let start = try RunStart(request) { .random() }
    let context = Deploy.Context(sealer: stack.sealer, now: stack.cluster.now)
    try stack.cluster.update { [stack] in _ = try start.apply(as: id, to: &$0, context, find: stack.service) }
    try stack.cluster.work()
    return try #require(stack.view.task(id))
  }

  private func file(_ edit: (inout ServiceSpec) -> Void = { _ in }) -> StackFixture.File {
    StackFixture.File(services: [StackFixture.service("db", edit)])
  }

  @Test mutating func theFirstDeployReusesTheDataOfAnEarlierOneOffRun() throws {
    var file = StackFixture.database()
    let task = try run(from: file)
    try stack.settle()
    #expect(try stack.runningTasks(of: "db").isEmpty)
    file.services[0].task.container.image = "app:2"
    try stack.deploy(file)
    #expect(stack.started == ["app:1", "app:2"])
    #expect(try stack.runningTasks(of: "db").map { $0.volumes.first?.dataID } == [task.volumes[0].dataID])
  }

  @Test mutating func aOneOffRunFromAChangedFileDoesNotChangeTheDeployedService() throws {
    try stack.deploy(StackFixture.database())
    let before = try stack.service("db")
    var file = StackFixture.database(secret: "two")
    file.services[0].task.container.image = "app:2"
    let task = try run(from: file)
    #expect(task.spec.container.image == "app:2" && task.spec.container.secrets[0].version == 2)
    try stack.settle()
    #expect(try stack.service("db") == before)
    #expect(try stack.secret(of: "db") == "one")
    try stack.deploy(file)
    #expect(try stack.secret(of: "db") == "two")
  }

  @Test mutating func aOneOffRunUsesANewlyPulledImageOnlyIfTheRunIsDefinedByAComposeFile() throws {
    try stack.deploy(file())
    var service = try stack.service("db")
    service.imageDigests[1] = "old"
    service.pulledDigest = "new"
    try stack.cluster.update { try $0.put(service) }
    #expect(try run(from: file()).imageDigest == "new")
    #expect(try run().imageDigest == "old")
    #expect(try stack.service("db").pulledDigest == "new")
  }

  @Test(arguments: [Mount.Kind.bind, .volume])
  mutating func aOneOffRunStartsOnlyOnTheNodeWhereItsServiceHasData(kind: Mount.Kind) throws {
    let mount = Mount(kind: kind, source: kind == .bind ? "/srv/db" : "data", target: "/data")
    try stack.deploy(file { $0.task.container.mounts = [mount] })
    try stack.update("db") { $0.mode = .replicated(replicas: 0) }
    try stack.cluster.addNode("n2")
    #expect(try run { $0.localNodeID = "n2" }.nodeID == "n1")
    try stack.cluster.loseNode("n1", stored: true)
    let task = try run()
    #expect(task.status.state == .pending && task.status.message.contains("n1"))
    try stack.cluster.advance(.seconds(16))
    #expect(stack.view.task(task.id) == nil)
  }

  @Test mutating func theExtraMountsOfAOneOffRunAreNotRecordedAsServiceData() throws {
    try stack.deploy(file { $0.task.container.mounts = [Mount(kind: .volume, target: "/data")] })
    let own = try #require(Array(stack.view.volumes).first)
    var extra = Mount(kind: .bind, source: "/srv/backup", target: "/backup")
    extra.createsSource = true
    let task = try run { $0.overrides.mounts = [extra.wire] }
    #expect(task.volumes.isEmpty && task.volumeNote.contains(own.name))
    #expect(try stack.service("db").pins.isEmpty)
    var status = TaskStatus(state: .running)
    status.hasMountedVolumes = true
    try stack.cluster.report(task, status, from: "n1")
    #expect(stack.view.volumes.filter { $0 != own }.map(\.disposal) == [.trash])
  }

  @Test mutating func aOneOffRunReceivesNoTrafficMeantForItsService() throws {
    try stack.deploy(file { $0.task.ports = [PublishedPort(hostPort: 80, containerPort: 80)] })
    var task = try run()
    task.address = IPv4Address("10.0.0.9")
    #expect(task.spec.ports.isEmpty)
    #expect(try #require(TaskEndpoint(task)).service != task.serviceID)
    #expect(Catalog(CatalogProjection.catalogRecords(in: stack.view)).task(task.id) == nil)
    #expect(throws: WarrenError.self) { try run { $0.servicePorts = true } }
  }

  @Test mutating func aOneOffRunOnALostNodeIsRemovedAutomaticallyAndNeverReplaced() throws {
    try stack.deploy(file())
    let task = try run {
      $0.attach = true
      $0.remove = true
    }
    try stack.cluster.addNode("n2")
    try stack.cluster.loseNode("n1", stored: true)
    stack.cluster.loseLeader()
    try stack.cluster.work()
    #expect(stack.view.runs(ofService: task.serviceID).map(\.status.state) == [.orphaned])
    try stack.cluster.advance(.seconds(61))
    #expect(stack.view.runs(ofService: task.serviceID).isEmpty)
  }

  @Test mutating func aManualRunOfAJobIsRefusedWhileAnotherIsActive() throws {
    try stack.deploy(file { $0.schedule = JobSchedule("@daily") })
    try run()
    #expect(throws: WarrenError.self) { try run() }
    #expect(try run { $0.overrides.args = ["sh"] }.isOneOff)
  }
}
