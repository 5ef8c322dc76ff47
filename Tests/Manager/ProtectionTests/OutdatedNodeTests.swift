import ClusterModel
import TestKit
import Testing

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Protection

extension VolumeFixture {
  fileprivate func outdate(_ id: NodeID) async throws {
    try await store.update { transaction in
      var node = try #require(transaction.view.node(id))
      node.description.featureLevel = .outdated
      try transaction.put(node)
    }
  }
}

@Suite(.timeLimit(.minutes(10))) struct OutdatedNodeTests {
  private static func reason(_ node: NodeID) -> String { "node \(node) runs a release older" }

  /// The service `shop_db` writes to `rows` on the outdated node n1.
  private func shop() -> BackupSite {
    var site = BackupSite()
    site.run("db", ["rows:/rows"])
    site.save("rows", day: 1)
    site.outdate("n1")
    for var task in site.view.tasks {
      task.status.state = .running
      site.view.set(task)
    }
    return site
  }

  @Test(arguments: [false, true]) func aFailoverToAnOutdatedNodeIsRefused(isPrimaryLost: Bool) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby(.auto)
      try await fixture.outdate("n2")
      if isPrimaryLost { try await fixture.setDown("n1") }
      #expect(await fixture.refusal().contains(Self.reason("n2")))
      #expect(await fixture.refusal(of: FailoverRequest(group: "g", epoch: 1)).contains(Self.reason("n2")))
      let group = try #require(fixture.group)
      let obstacle = AutomaticFailover.storedObstacle(to: group, in: fixture.view, now: fixture.store.now())
      #expect(obstacle?.contains(Self.reason("n2")) == true)
      #expect(fixture.view.operations.isEmpty && group.promotion == nil)
    }
  }

  @Test func anOutdatedPrimaryFailsOverOnlyOnceItIsLost() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await fixture.outdate("n1")
      #expect(await fixture.refusal().contains(Self.reason("n1")))
      try await fixture.setDown("n1")
      let id = try await fixture.startFailover()
      #expect(try await fixture.leading { try await fixture.finished(id) }.state == .succeeded)
      #expect(try fixture.place() == "n2: rows")
    }
  }

  @Test func anOutdatedNodeKeepsItsStandbyAndIsShownAsTheObstacleToAFailover() throws {
    let site = try StandbySite()
    try site.enable()
    let standby = try #require(site.group?.standbyNode)
    try site.node(standby) {
      $0.roles = [.worker]
      $0.description.featureLevel = .outdated
    }
    #expect(site.group?.standbyNode == standby)
    let status = try #require(StandbyStatus.all(in: site.view, reports: [:], now: site.now).first)
    #expect(status.failoverObstacle?.contains(Self.reason(standby)) == true)
    #expect(SpareImages(site.view).needs.map(\.standbyNodes) == [[]], "it is sent no image")
  }

  @Test(arguments: ["n1", "n2"] as [NodeID])
  func aRestoreIsRefusedIfItWouldWriteToAnOutdatedNodeOrStopATaskThere(target: NodeID) throws {
    let site = shop()
    var request = RestoreRequest(.volume, name: "rows")
    request.node = target
    let error = #expect(throws: WarrenError.self) { try RestorePlan(request, from: site.listing, in: site.view) }
    #expect(error?.message.contains(Self.reason("n1")) == true)
  }

  @Test func theDataOfALostOutdatedNodeIsRestoredElsewhere() throws {
    var site = shop()
    var lost = try #require(site.view.node("n1"))
    lost.state = .down
    site.view.set(lost)
    let plan = try RestorePlan(RestoreRequest(.volume, name: "rows"), from: site.listing, in: site.view)
    #expect(plan.items.map(\.node) == ["n2"])
  }

  @Test func aDataRollbackIsRefusedIfItsStackHasATaskOnAnOutdatedNode() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addUser()
      try await fixture.store.update { transaction in
        var service = try transaction.view.findService("db")
        service.spec.labels[ServiceSpec.stackLabel] = "shop"
        try transaction.put(service)
      }
      try await fixture.outdate("n1")
      var request = RestoreRequest(.stack, name: "shop")
      request.rollback = .init(from: 2, to: 1)
      let rollback = try #require(DataRollback(request, fixture.context))
      #expect(await failure { _ = try await rollback.plan() }?.message.contains(Self.reason("n1")) == true)
    }
  }

  @Test(arguments: [true, false]) func anUpdateThatNeedsAnOutdatedNodeIsRefusedBeforeItsDeploy(hasTask: Bool) throws {
    var site = shop()
    if !hasTask { site.view.remove(try #require(site.view.task("db"))) }
    var service = try site.view.findService("shop_db")
    service.imageDigests[1] = "old"
    site.view.set(service)
    var update = StackUpdate(.tags)
    update.changes = [StackUpdate.Change(service: "shop_db", image: "db", from: "old", to: "new")]
    let operation = ClusterOperation(id: "o1", .updateStack(update), subject: "shop")
    var transaction = StoreTransaction(base: site.view)
    let error = #expect(throws: WarrenError.self) { try StackUpdates.deploy(operation, now: .epoch, in: &transaction) }
    #expect(error?.message.contains(Self.reason("n1")) == true)
    #expect(transaction.changes.isEmpty)
  }

  @Test func theCopyForARollbackLeavesOutTheDataOfAnOutdatedNode() {
    let plan = CheckpointPlan(ofStack: "shop", in: shop().view)
    #expect(plan.records.isEmpty)
    #expect(plan.uncovered.map { $0.reason.contains(Self.reason("n1")) } == [true])
  }
}
