import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit
@testable import NodeMembership
@testable import Stacks

/// Deleting and pruning stacks.
@Suite struct StackCleanupTests {
  private var fixture: StackFixture
  private var view: StoreView { fixture.view }
  private let web = StackFixture.File(services: [StackFixture.service("web")])

  init() throws {
    fixture = try StackFixture()
    try fixture.deploy(StackFixture.database())
  }

  @Test mutating func deletingAStackKeepsItsVolumesUnlessAskedToDeleteThem() throws {
    let first = try fixture.delete()
    #expect(first.state == .succeeded && first.garbage.isEmpty)
    #expect(
      first.findings.summary == [
        "deleted network back", "deleted secret key", "deleted service db", "kept volume data",
      ])
    #expect(view.tasks.isEmpty && view.secretValues.isEmpty && view.stackDeploys.isEmpty)

    let location = view.volume(named: "data")?.location
    let second = try fixture.delete(withVolumes: true)
    #expect(second.garbage.map(\.dataID) == [location?.dataID])
    #expect(second.garbage.first?.trashed?.name == "data")
    #expect(view.volumes.isEmpty && view.stacks.isEmpty)
    #expect(#expect(throws: WarrenError.self) { try fixture.delete() }?.code == .notFound)
  }

  @Test mutating func deletingAStackRemovesNoResourceWhileItsTasksRun() throws {
    let id = try fixture.cluster.update { try $0.startDeletion(ofStack: "shop", withVolumes: true) }
    for _ in 0..<3 {
      try fixture.runOperations()
      try fixture.cluster.work()
    }
    #expect(view.operation(id)?.step == .stopping)
    #expect(view.networks.count == 1 && view.secrets.count == 1 && view.volumes.count == 1)
    let refusal = #expect(throws: WarrenError.self) { try fixture.commit(fixture.request(web)) }
    #expect(refusal?.code == .failedPrecondition)
    #expect(try fixture.delete().id == id, "the same command attaches")
  }

  @Test mutating func aDeployConflictsWithAConcurrentDeletionOfItsStack() throws {
    var deploy = StoreTransaction(base: view)
    _ = try Deploy(fixture.request(web)) { .random() }.apply(to: &deploy, .init(sealer: fixture.sealer, now: .epoch))
    try fixture.cluster.update { _ = try $0.startDeletion(ofStack: "shop", withVolumes: false) }
    var after = view
    #expect(throws: StoreRejection.self) { try after.apply(deploy.command(at: .epoch), index: after.index + 1) }
  }

  @Test mutating func deletingAStackKeepsResourcesThatBecameExternal() throws {
    var file = StackFixture.database()
    file.externals = try fixture.stack().members.filter { $0.kind != .service }
    file.networks = []
    file.volumes = []
    file.secrets = [:]
    #expect(
      try fixture.deploy(file, prunes: true).findings.map(\.kind) == [.dataKept, .disowned, .disowned, .disowned])
    #expect(try fixture.stack().borrowed == file.externals)
    try fixture.delete(withVolumes: true)
    #expect(view.services.isEmpty && view.networks.count == 1 && view.secrets.count == 1 && view.volumes.count == 1)
  }

  @Test mutating func aResourceRejoinsItsStackWhenTheFileNoLongerMarksItExternal() throws {
    let members = try fixture.stack().members
    var file = StackFixture.File(services: StackFixture.database().services)
    file.externals = members.filter { $0.kind != .service }
    try fixture.deploy(file)
    try fixture.deploy(StackFixture.database(secret: "two"))
    #expect(try fixture.stack().members == members && fixture.secret(of: "db") == "two")
  }

  @Test mutating func deletingAStackKeepsResourcesThatAnotherStackUses() throws {
    var other = StackFixture.File(name: "other", services: StackFixture.database().services)
    other.services[0].name = "reader"
    try fixture.deploy(other)
    let operation = try fixture.delete(withVolumes: true)
    #expect(operation.state == .succeeded)
    #expect(
      operation.findings.summary == ["deleted service db", "kept network back", "kept secret key", "kept volume data"])
  }

  @Test mutating func deletingAStackFailsAndKeepsAVolumeWhoseNodeIsDown() throws {
    fixture.connected = []
    let id = try fixture.delete(withVolumes: true).id
    #expect(view.operation(id)?.state == .running, "the node may still be reconnecting")
    try fixture.cluster.loseNode("n1", stored: true)
    try fixture.settle()
    #expect(view.operation(id)?.state == .failed && view.volume(named: "data") != nil)
    #expect(try fixture.stack().deleting == false)
  }

  @Test mutating func pruningAStackDeletesEverythingMissingFromItsFileExceptVolumes() throws {
    let outcome = try fixture.deploy(web, prunes: true)
    #expect(
      outcome.findings.summary == [
        "dataLeftBehind volume data", "deleted service db", "kept volume data", "pruned network back",
        "pruned secret key",
      ])
    #expect(outcome.operation.flatMap(view.operation)?.state == .succeeded)
    #expect(try fixture.stack().members.map(\.description) == ["service web", "volume data"])
    try fixture.delete()
    #expect(view.secretValues.isEmpty, "the pruned value goes with the history")
  }

  @Test mutating func aPruneKeepsASecretThatARollbackMayStillNeed() throws {
    let broken = StackFixture.File(services: [StackFixture.service("db", image: "app:2-broken")])
    let id = try #require(try fixture.deploy(broken, prunes: true).operation)
    #expect(view.operation(id)?.state == .running && view.secrets.count == 1)
    try fixture.rollBackService("db")
    #expect(view.operation(id)?.findings.summary == ["kept network back", "kept secret key"])
    #expect(try fixture.secret(of: "db") == "one")
  }

  @Test mutating func aPruneWithoutAStackIsRefused() throws {
    var request = fixture.request(web, prunes: true)
    request.stack = ""
    #expect(#expect(throws: WarrenError.self) { try fixture.commit(request) }?.code == .invalidArgument)
  }

  @Test mutating func deletingAStackKeepsTheRecordOfAVolumeOnAnOutdatedNode() throws {
    try fixture.cluster.update { transaction in
      var node = try #require(transaction.view.node("n1"))
      node.description.featureLevel = .outdated
      try transaction.put(node)
    }
    let id = try fixture.delete(withVolumes: true).id
    #expect(view.services.isEmpty && view.volume(named: "data") != nil)
    #expect(view.operation(id)?.findings.summary.contains("kept volume data") == true)
  }

  @Test mutating func aRestoredClusterDoesNotResumeAStackDeletion() throws {
    let id = try fixture.cluster.update { try $0.startDeletion(ofStack: "shop", withVolumes: true) }
    let restored = try Refounding(manager: "m1", runsContainers: false, now: .epoch, backup: .epoch)(view)
    #expect(restored.operation(id)?.state == .failed && restored.stack("shop")?.deleting == false)
  }

  @Test mutating func aRestoredClusterDropsTasksThatWerePendingAtTheBackup() throws {
    try fixture.deploy(
      .init(services: [StackFixture.service("web") { $0.task.placement.constraints = ["node.id==n2"] }]))
    #expect(view.tasks.count == 2)
    let restored = try Refounding(manager: "m1", runsContainers: false, now: .epoch, backup: .epoch)(view)
    #expect(restored.tasks.map(\.serviceName) == ["db"])
  }

  @Test mutating func finishedOperationsBeyondTheLimitAreDropped() throws {
    for _ in 0..<Operations.mostFinished + 5 { try fixture.delete() }
    #expect(view.operations.count == Operations.mostFinished + 1)
  }
}
