import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

@Suite struct StackRollbackTests {
  private var fixture: StackFixture
  private var view: StoreView { fixture.view }

  init() throws {
    fixture = try StackFixture()
    try fixture.deploy(StackFixture.database())
  }

  private mutating func refusal(to number: UInt64? = nil) -> WarrenError? {
    let before = view
    defer { #expect(view == before) }
    return #expect(throws: WarrenError.self) { try fixture.rollBack(to: number) }
  }

  @Test mutating func aStackRollbackRestoresServicesAndSecretsTogether() throws {
    let first = try fixture.service("db").spec
    var second = StackFixture.database(secret: "two")
    second.services[0].task.container.image = "app:2"
    second.services.append(StackFixture.service("web"))
    try fixture.deploy(second)
    try fixture.rollBack()
    #expect(try fixture.service("db").spec == first && fixture.service("db").revision == 1)
    #expect(try fixture.secret(of: "db") == "one" && view.service(named: "web") == nil)
    let deploy = try #require(view.currentDeploy(of: try fixture.stack()))
    #expect(deploy.restores == 1 && deploy.previous == 2)
    #expect(view.secret(.secret, named: "key")?.versionCreatedAt == deploy.secrets.first?.versionCreatedAt)

    try fixture.rollBack()
    #expect(try fixture.secret(of: "db") == "two" && fixture.runningImages(of: "web") == ["app:1"])
  }

  @Test(arguments: [UpdatePolicy.FailureAction.pause, .rollback])
  mutating func aStackRollbackSkipsADeployThatFailed(_ action: UpdatePolicy.FailureAction) throws {
    for image in ["app:2-broken", "app:3"] {
      var file = StackFixture.database()
      file.services[0].task.container.image = image
      file.services[0].update.failureAction = action
      try fixture.deploy(file)
    }
    #expect(try fixture.stack().failedDeploys == [2])
    try fixture.rollBack()
    #expect(try fixture.runningImages(of: "db") == ["app:1"])
  }

  @Test mutating func rollingBackToAnUnpromotedBlueGreenDeployLeavesItAwaitingPromotion() throws {
    for image in ["app:1", "app:2"] {
      let web = StackFixture.service("web", image: image) { $0.update.strategy = .blueGreen(keep: .zero) }
      try fixture.deploy(.init(services: [web]))
    }
    try fixture.rollBack()
    #expect(refusal()?.code == .failedPrecondition)
    try fixture.rollBack(to: 3)
    #expect(try fixture.service("web").rollout?.state == .staged)
  }

  @Test mutating func theSecondOfTwoRollbacksFromTheSameDeployFailsWithAConflict() throws {
    try fixture.deploy(StackFixture.database(secret: "two"))
    try fixture.rollBack()
    let error = #expect(throws: WarrenError.self) {
      try Deploy(rollingBack: "shop", from: 2, to: nil, in: view, sealer: fixture.sealer) { .random() }
    }
    #expect(error?.code == .conflict)
  }

  @Test mutating func aRollbackAssignsANewPortIfAnotherServiceHasTakenTheOldOne() throws {
    func service(_ name: String) -> ServiceSpec {
      var port = PublishedPort(hostPort: 0, containerPort: 80)
      port.isAssigned = true
      port.isMesh = true
      return StackFixture.service(name) { $0.task.ports = [port] }
    }
    try fixture.deploy(.init(services: [service("web")]), prunes: true)
    try fixture.deploy(.init(services: [StackFixture.service("idle")]), prunes: true)
    try fixture.deploy(.init(name: "other", services: [service("squatter")]))
    try fixture.rollBack()
    #expect(try fixture.service("web").spec.task.ports.map(\.hostPort) == [30001])
  }

  @Test mutating func aSecretsVersionNumberIsNotReusedAfterARollback() throws {
    try fixture.deploy(StackFixture.database(secret: "two"))
    try fixture.rollBack()
    try fixture.deploy(StackFixture.database(secret: "three"))
    #expect(view.secret(.secret, named: "key")?.version == 3)
    try fixture.rollBack(to: 2)
    #expect(try fixture.secret(of: "db") == "two")
  }

  @Test mutating func aRollbackBringsBackAPrunedServiceWithItsImageAndData() throws {
    var db = try fixture.service("db")
    db.imageDigests[1] = "sha256:1"
    try fixture.cluster.update { try $0.put(db) }
    let data = view.volume(named: "data")?.dataID
    try fixture.deploy(.init(services: [StackFixture.service("web", image: "web:1")]), prunes: true)
    #expect(view.secrets.isEmpty && view.networks.isEmpty)
    try fixture.rollBack()
    #expect(try fixture.secret(of: "db") == "one" && view.network(named: "back") != nil)
    let task = try #require(try fixture.runningTasks(of: "db").first)
    #expect(task.imageDigest == "sha256:1" && task.volumes.map(\.dataID) == [data])
  }

  @Test mutating func aRollbackIsRefusedIfItsVolumeWasDeleted() throws {
    try fixture.deploy(.init(services: [StackFixture.service("web")]), prunes: true)
    try fixture.cluster.update { try VolumeRecords.delete(try $0.view.findVolume("data"), now: .epoch, in: &$0) }
    #expect(refusal()?.message.contains("volume data has been deleted") == true)
  }

  @Test mutating func aRollbackIsRefusedIfItsSecretWasDeletedByHand() throws {
    try fixture.deploy(.init(services: [StackFixture.service("db")]))
    try fixture.cluster.update { try SecretRules.delete(try $0.view.findSecret(.secret, "key"), in: &$0) }
    #expect(view.secretValues.isEmpty)
    #expect(refusal()?.code == .failedPrecondition)
  }

  @Test mutating func aRollbackLeavesAnExternalSecretAtItsCurrentValue() throws {
    var reader = StackFixture.service("reader", StackFixture.uses(secret: "shared"))
    let owner = StackFixture.service("owner", StackFixture.uses(secret: "shared"))
    try fixture.deploy(.init(name: "other", services: [owner], secrets: ["shared": "old"]))
    try fixture.deploy(.init(services: [reader]))
    reader.task.container.image = "app:2"
    try fixture.deploy(.init(services: [reader]))
    try fixture.deploy(.init(name: "other", services: [owner], secrets: ["shared": "new"]))
    try fixture.rollBack()
    #expect(try fixture.runningImages(of: "reader") == ["app:1"] && fixture.secret(of: "reader") == "new")
  }

  @Test mutating func theLastTenDeploysAreKeptWithTheirSecretValues() throws {
    #expect(refusal()?.code == .failedPrecondition)
    for number in 2...25 { try fixture.deploy(StackFixture.database(secret: "\(number)")) }
    #expect(try fixture.stack().deploys == Array(16...25) && view.stackDeploys.count == 10)
    #expect(view.secretValues.count <= 11)
    #expect(refusal(to: 15)?.code == .notFound)
    try fixture.rollBack(to: 16)
    #expect(try fixture.secret(of: "db") == "16")
  }

  @Test mutating func aRollbackIsRefusedIfTheTargetDeployWasTooLargeToStoreInTheHistory() throws {
    var large = StackFixture.database()
    large.services += (1...5).map { number in
      StackFixture.service("s\(number)") { $0.task.container.env = ["A=" + String(repeating: "x", count: 100_000)] }
    }
    try fixture.deploy(large)
    try fixture.rollBack()
    #expect(refusal()?.message.contains("too large") == true)
  }
}
