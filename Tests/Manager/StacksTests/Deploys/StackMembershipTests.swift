import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Stacks

@Suite struct StackMembershipTests {
  private var fixture: StackFixture

  init() throws { fixture = try StackFixture() }

  @Test mutating func aStackListsItsMembersAndExternalResources() throws {
    try fixture.cluster.update { try NetworkRules.create(ClusterNetwork(id: "p", name: "proxy"), in: &$0) }
    var file = StackFixture.database()
    file.services[0].task.networks.append(NetworkAttachment(name: "proxy"))
    file.externals = [ObjectName(.network, "proxy")]
    let outcome = try fixture.deploy(file)
    #expect(
      outcome.findings.summary == [
        "created network back", "created secret key", "created volume data", "dataNew volume data",
      ])
    #expect(
      try fixture.stack().members.map(\.description) == ["service db", "secret key", "volume data", "network back"])
    #expect(try fixture.stack().borrowed == file.externals)
  }

  @Test mutating func aDeployThatChangesNothingWritesNothing() throws {
    try fixture.deploy(StackFixture.database())
    let index = fixture.view.index
    try fixture.deploy(StackFixture.database(), prunes: true)
    #expect(fixture.view.index == index)
  }

  @Test mutating func aStackSurvivesASnapshotOfTheStore() throws {
    try fixture.deploy(StackFixture.database())
    try fixture.cluster.update { _ = try $0.startDeletion(ofStack: "shop", withVolumes: true) }
    let view = fixture.view
    #expect(view.stacks.count == 1 && view.stackDeploys.count == 1 && view.operations.count == 1)
    #expect(try StoreView(snapshot: view.encodeSnapshot(), index: view.index) == view)
  }

  @Test mutating func aDryRunReportsEachProblemWithItsKindAndItsPositionInTheFile() throws {
    try fixture.deploy(StackFixture.database())
    let web = StackFixture.service("web") { $0.task.placement.constraints = ["node.id==absent"] }
    let file = StackFixture.File(services: [web], externals: [ObjectName(.volume, "missing")])
    let deploy = try Deploy(fixture.request(file)) { .random() }
    var transaction = StoreTransaction(base: fixture.view)
    let outcome = try deploy.apply(to: &transaction, .init(sealer: fixture.sealer, now: .epoch, isDryRun: true))
    #expect(
      outcome.findings.summary == [
        "dataLeftBehind volume data", "missingExternal volume missing", "orphaned service db",
      ])
    let placement = try deploy.previewPlacement(of: outcome, in: transaction, now: .epoch).findings
    #expect(placement.summary == ["unplaceable service web"] && placement.first?.position == "compose.yaml:1:1")
    #expect(#expect(throws: WarrenError.self) { try fixture.deploy(file) }?.code == .notFound)
  }

  @Test mutating func changingASecretAlsoUpdatesServicesInOtherStacksThatUseIt() throws {
    try fixture.deploy(StackFixture.database())
    let reader = StackFixture.service("reader", StackFixture.uses(secret: "key"))
    try fixture.deploy(.init(name: "other", services: [reader], externals: [ObjectName(ObjectName.Kind.secret, "key")]))
    let outcome = try fixture.deploy(StackFixture.database(secret: "two"))
    #expect(outcome.findings.summary == ["dataKept volume data", "updated secret key", "updated service reader"])
    #expect(try fixture.secret(of: "reader") == "two")
    try fixture.rollBack()
    #expect(try fixture.secret(of: "reader") == "one")
  }

  @Test mutating func aDeployIsRefusedIfItsServicesLackTheStacksLabel() throws {
    var request = fixture.request(StackFixture.database())
    request.stack = "other"
    #expect(#expect(throws: WarrenError.self) { try fixture.commit(request) }?.code == .invalidArgument)
  }
}
