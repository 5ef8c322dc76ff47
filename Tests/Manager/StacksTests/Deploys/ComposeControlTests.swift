import ClusterModel
import ClusterStore
import Testing
import WarrenAPI
import WarrenProto

@testable import ManagerTestKit
@testable import Stacks

/// What `start`, `create`, one-off commands and deploys do to containers that follow Compose.
@Suite struct ComposeControlTests {
  private var stack: StackFixture

  init() throws { stack = try StackFixture() }

  private static func service(_ name: String, _ edit: (inout ServiceSpec) -> Void = { _ in }) -> ServiceSpec {
    StackFixture.service(name) {
      $0.task.container.options.keepsFiles = true
      edit(&$0)
    }
  }

  private mutating func control(_ name: String, _ action: ServiceControl.Action) throws {
    let (service, now) = (try stack.service(name), stack.cluster.now)
    try stack.cluster.update { try ControlRules.control(service, action, grace: nil, now: now, in: &$0) }
    try stack.cluster.work()
  }

  private func task(_ name: String) throws -> ClusterTask { try #require(try stack.runningTasks(of: name).first) }

  private mutating func stop(_ name: String) throws {
    try control(name, .stop)
    let task = try task(name)
    var status = TaskStatus(state: .waiting, attempt: task.status.attempt + 1)
    status.isStopped = true
    try stack.cluster.report(task, status, from: "n1")
  }

  private mutating func createForRun(_ edit: (inout ServiceSpec) -> Void) throws {
    let spec = Self.service("certbot") {
      $0.mode = .replicated(replicas: 0)
      $0.labels[ServiceSpec.oneOffLabel] = "true"
      edit(&$0)
    }
    try stack.cluster.update { _ = try ServiceCreation.createService(id: "holder", spec: spec, in: &$0) }
  }

  private mutating func startRun() throws -> ClusterTask {
    var request = Warren_V1_StartRunRequest()
    request.service = "certbot"
    request.servicePorts = true
    let start = try RunStart(request) { .random() }
    let context = Deploy.Context(sealer: stack.sealer, now: stack.cluster.now)
    try stack.cluster.update { [stack] in _ = try start.apply(as: "run", to: &$0, context, find: stack.service) }
    try stack.cluster.work()
    return try #require(stack.view.task("run"))
  }

  @Test mutating func everyTaskThatRunsAnEndedOneAgainInheritsItsFilesUntilAnUpdate() throws {
    try stack.addWorker("n2")
    try stack.deploy(.init(services: [Self.service("job") { $0.task.restart.condition = .none }]))
    let first = try task("job")
    // More rounds than the history keeps, so that the first task is forgotten.
    for _ in 0..<7 {
      try control("job", .start)
      try stack.settle()
      let next = try task("job")
      #expect(next.id != first.id && next.filesID == first.id && next.nodeID == first.nodeID)
    }
    try stack.update("job", force: true)
    #expect(try task("job").inheritsFilesOf == nil)
  }

  @Test(arguments: [true, false]) mutating func aOneOffBorrowsTheStoppedServicesPortAndHoldsItsStartUp(isMesh: Bool)
    throws
  {
    var port = PublishedPort(hostPort: 80, containerPort: 80)
    let own = port
    port.isMesh = isMesh
    let file = StackFixture.File(services: [Self.service("web") { $0.task.ports = [port] }])
    try stack.deploy(file)
    try stop("web")
    try createForRun { $0.task.ports = [own] }
    let run = try startRun()
    #expect(run.isPlaced)
    #expect(throws: WarrenError.self) { try control("web", .start) }
    #expect(throws: WarrenError.self) { try stack.commit(stack.request(file)) }
    try stack.cluster.report(run, TaskStatus(state: .complete), from: "n1")
    try control("web", .start)
    #expect(try !stack.service("web").control.isStopped)
  }

  @Test mutating func aStoppedServiceKeepsItsPortAgainstAnotherService() throws {
    let port = PublishedPort(hostPort: 80, containerPort: 80)
    try stack.deploy(.init(services: [Self.service("web") { $0.task.ports = [port] }]))
    try stop("web")
    let other = Self.service("other") { $0.task.ports = [port] }
    try stack.cluster.update { _ = try ServiceCreation.createService(id: "s2", spec: other, in: &$0) }
    try stack.cluster.work()
    #expect(try task("other").status.message.contains("web.1, which is stopped and keeps its ports"))
  }

  @Test mutating func theRunOfDockerRunAnswersToItsServicesName() throws {
    try createForRun { _ in }
    var run = try startRun()
    run.address = IPv4Address("10.72.1.9")
    #expect(TaskEndpoint(run)?.service == "holder")
  }

  @Test mutating func aServiceForARunWithRmIsRemovedEvenIfItsClientDiedBeforeTheRun() throws {
    try createForRun { $0.labels[ServiceSpec.autoRemoveLabel] = "true" }
    for (wait, isRemoved) in [(5, false), (60, true)] {
      try stack.cluster.advance(.seconds(wait))
      try stack.cluster.update { [now = stack.cluster.now] in
        try AutoRemoval.removeIfExited("holder", now: now, in: &$0)
      }
      try stack.cluster.work()
      #expect((stack.view.service("holder") == nil) == isRemoved)
    }
  }

  @Test mutating func aCreatedServiceHasAPlacedTaskThatWaitsForItsStart() throws {
    try stack.cluster.update {
      var service = try ServiceCreation.createService(id: "s1", spec: Self.service("web"), in: &$0)
      try ServiceCreation.withholdStart(of: &service, in: &$0)
    }
    try stack.cluster.work()
    let created = try task("web")
    #expect(created.isPlaced && created.control.isOnlyCreated)
    try control("web", .stop)
    #expect(try task("web").control.isOnlyCreated)
    try control("web", .start)
    #expect(try task("web").id == created.id && !task("web").control.isStopped)
  }

  @Test mutating func aServiceThatOnlyARunHasMadeHoldsNoPort() throws {
    var port = PublishedPort(hostPort: 80, containerPort: 80)
    port.isMesh = true
    let file = { (name: String) in StackFixture.File(services: [Self.service(name) { $0.task.ports = [port] }]) }
    let cert = try Deploy(stack.request(file("cert"))) { .random() }
    let context = Deploy.Context(sealer: stack.sealer, now: stack.cluster.now)
    try stack.cluster.update { _ = try cert.prepareRun(in: &$0, context) }
    try stack.deploy(file("web"))
    let again = try Deploy(stack.request(file("cert"))) { .random() }
    try stack.cluster.update { _ = try again.prepareRun(in: &$0, context) }
    #expect(throws: WarrenError.self, "a deploy claims the port") { try stack.deploy(file("cert")) }
  }

  @Test mutating func aDependantThatAsksForItRestartsOnlyAfterItsDependencyIsReplaced() throws {
    let dependant = { (name: String, restarts: Bool) in
      Self.service(name) {
        $0.startsAfter = ["db"]
        $0.restartsWith = restarts ? ["db"] : []
      }
    }
    var file = StackFixture.File(services: [Self.service("db"), dependant("app", true), dependant("web", false)])
    try stack.deploy(file)
    try stack.deploy(file)
    file.services[0].task.container.image = "app:2"
    try stack.commit(stack.request(file))
    try stack.cluster.work()
    #expect(try task("app").control.generation == 0)
    try stack.settle()
    #expect(try task("app").control.generation == 1 && task("web").control.generation == 0)
  }

  @Test(arguments: [(["amd.com/gpu=all"], "amd"), (["amd.com/gpu=all", "nvidia.com/gpu=0"], "nvidia"), ([], "nvidia")])
  func aRequestForGPUsWithoutADriverTakesTheVendorThatIsThere(present: [String], vendor: String) throws {
    var node = try #require(stack.view.node("n1"))
    node.description.devices = NodeDevices()
    node.description.devices?.cdiNames = present
    var container = ContainerSpec(image: "app:1")
    container.devices = CDIName.gpus(ids: [], count: nil)
    container.chooseGPUVendor(among: [node])
    #expect(container.devices == ["\(vendor).com/gpu=all"])
  }
}
