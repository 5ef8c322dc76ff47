import ClusterModel
import Testing

@testable import ManagerTestKit
@testable import Orchestration

/// Rollouts that another change or the loss of a node interrupts. The rollout simulator found each of these cases.
@Suite struct ChangedRolloutTests {
  @Test func changedConstraintsDoNotStopAllTasksAtOnce() throws {
    var web = try RolloutFixture()
    try web.change { service, now in
      var template = service.spec.task
      template.placement.constraints = ["node.id!=m1"]
      service.update(to: template, at: now)
    }
    try web.finish { web in #expect(Set(web.wanted.filter(\.status.isUp).map(\.slot)).count == 4) }
    #expect(web.rollout?.state == .completed && web.wanted.allSatisfy { $0.revision == 2 && $0.nodeID != "m1" })
  }

  @Test func endedTasksOfAnEarlierRolloutDoNotCountAsProgress() throws {
    var web = try RolloutFixture(replicas: 3) { $0.update.parallelism = .slots(3) }
    try web.update()
    try web.obey()
    #expect(web.wanted.filter { $0.revision == 2 }.count == 3)
    try web.change { service, now in try service.rollBack(to: 1, at: now) }
    try web.finish()
    // Each slot has an ended task of revision 2, which is newer than the one that serves.
    try web.change { service, now in try service.rollBack(to: 2, at: now) }
    #expect(web.wanted.filter { $0.revision == 2 }.map(\.slot) == [1], "one slot at a time")
  }

  @Test func theOldTaskKeepsServingWhenTheNodeOfTheNewTaskIsDrained() throws {
    var web = try RolloutFixture(replicas: 1)
    try web.update()
    try web.obey()
    let new = try #require(web.wanted.first { $0.revision == 2 })
    var node = try #require(new.nodeID.flatMap(web.cluster.view.node))
    node.availability = .drain
    node.drainDeadline = web.cluster.now + .seconds(300)
    try web.cluster.update { try $0.put(node) }
    try web.cluster.work()
    #expect(web.serving == ["1@1", "1@2"])
    try web.finish()
    #expect(web.rollout?.state == .completed && web.serving == ["1@2"])
  }

  @Test func aNewTaskWhoseNodeGoesDownDoesNotCountAsSuccessfullyUpdated() throws {
    var web = try RolloutFixture(replicas: 1) { $0.update.monitor = .zero }
    try web.update()
    let new = try #require(web.wanted.first { $0.revision == 2 })
    let node = try #require(new.nodeID)
    var status = new.status
    status.state = .running
    try web.cluster.report(new, status, from: node)
    try web.cluster.loseNode(node, stored: true)
    try web.cluster.work()
    #expect(web.serving == ["1@1"])
  }

  @Test func aReadinessTimeoutOnADownNodeDoesNotCountAsARolloutFailure() throws {
    var web = try RolloutFixture(replicas: 1, nodes: 1) { $0.task.readiness = HealthCheck(.tcp(port: 80)) }
    try web.update()
    try web.obey()
    try web.cluster.loseNode("m1", stored: true)
    try web.advance(.seconds(60))
    #expect(web.rollout?.state == .running && web.rollout?.failures == 0)
  }

  /// The policy changes from start-first for all slots at once to stop-first for one at a time. At most one slot may
  /// then be out of service.
  @Test(arguments: [true, false]) func switchingToStopFirstRespectsTheParallelism(isUpdate: Bool) throws {
    var web = try RolloutFixture { $0.update.parallelism = .slots(0) }
    try web.update()
    try web.change { service, now in
      service.spec.update.parallelism = .slots(1)
      service.spec.update.order = .stopFirst
      guard isUpdate else { return }
      var template = service.spec.task
      template.container.image = "web:3"
      service.update(to: template, at: now)
    }
    try web.finish { web in #expect(Set(web.wanted.filter(\.status.isUp).map(\.slot)).count >= 3) }
    #expect(web.rollout?.state == .completed && web.serving.count == 4)
  }

  /// The new tasks have lost their nodes, and do not fit beside the old ones. With stop-first the old ones make room,
  /// one slot at a time.
  @Test func switchingToStopFirstFreesRoomForPendingTasks() throws {
    var web = try RolloutFixture(replicas: 2, nodes: 4) {
      $0.task.reservations.memoryBytes = 700 << 20
      $0.update.parallelism = .slots(0)
    }
    try web.update()
    for node in web.wanted.filter({ $0.revision == 2 }).compactMap(\.nodeID) {
      try web.cluster.loseNode(node, stored: true)
    }
    try web.cluster.work()
    #expect(web.wanted.filter { $0.status.state == .pending }.map(\.revision) == [2, 2])
    try web.change { service, _ in
      service.spec.update.parallelism = .slots(1)
      service.spec.update.order = .stopFirst
    }
    try web.finish { #expect(!$0.serving.isEmpty) }
    #expect(web.rollout?.state == .completed && web.serving == ["1@2", "2@2"])
  }

  /// Tasks that already serve the target revision are not staged again.
  @Test func anUpdateBackToTheServingRevisionKeepsItsTasksServing() throws {
    var web = try staged(replicas: 3)
    let before = Set(web.wanted.filter { $0.revision == 1 }.map(\.id))
    try web.update(image: "web:1")
    try web.finish { #expect(Set($0.serving) == ["1@1", "2@1", "3@1"]) }
    #expect(web.rollout?.to == 1 && Set(web.wanted.map(\.id)) == before)
  }

  /// After a promotion, the new task counts as serving only once its worker reports that.
  @Test func anUpdateRightAfterAPromotionDoesNotInterruptTheService() throws {
    var web = try staged(replicas: 1)
    try web.change { try $0.promoteRollout(at: $1) }
    try web.update(image: "web:3")
    #expect(web.serving == ["1@1"])
    try web.settle()
    #expect(web.serving == ["1@2"])
  }

  @Test func aDrainStopsAnOldTaskKeptForABlueGreenRollback() throws {
    var web = try staged(replicas: 1)
    try web.change { try $0.promoteRollout(at: $1) }
    try web.settle()
    #expect(web.standby == ["1@1"])
    var node = try #require(web.wanted.first { $0.revision == 1 }?.nodeID.flatMap(web.cluster.view.node))
    node.availability = .drain
    node.drainDeadline = web.cluster.now + .seconds(10)
    try web.cluster.update { try $0.put(node) }
    try web.advance(.seconds(10))
    #expect(!web.wanted.contains { $0.nodeID == node.id })
  }

  @Test func aNewTaskEvictedByADrainDoesNotCountAsSuccessfullyUpdated() throws {
    var web = try RolloutFixture(replicas: 1) { $0.update.monitor = .zero }
    try web.update()
    let new = try #require(web.wanted.first { $0.revision == 2 })
    var node = try #require(new.nodeID.flatMap(web.cluster.view.node))
    var status = new.status
    status.state = .running
    try web.cluster.report(new, status, from: node.id)
    node.availability = .drain
    try web.cluster.update { try $0.put(node) }
    try web.cluster.work()
    #expect(web.serving == ["1@1"])
  }

  /// While the rollout is paused, a node that only the new constraints allow gets an old task that cannot be placed
  /// there. The planner must not replace that task on every pass.
  @Test func anUnschedulableGlobalTaskIsNotRecreatedOnEachPlanningPass() throws {
    var web = try RolloutFixture {
      $0.mode = .global
      $0.task.placement.constraints = ["node.id!=m1"]
    }
    try web.change { service, now in
      var template = service.spec.task
      template.placement.constraints = []
      service.update(to: template, at: now)
      try service.pauseRollout(because: "by hand")
    }
    let waiting = try #require(web.wanted.first { $0.nodeID == "m1" })
    web.cluster.agenda.addEverything()
    try web.cluster.work()
    #expect(web.wanted.first { $0.nodeID == "m1" }?.id == waiting.id && waiting.status.state == .pending)
  }

  /// The slot does not continue with the revision that was being tried, though both of its tasks end with the node.
  @Test func aSlotRestartsWithItsLastServingRevisionAfterLosingItsNode() throws {
    var web = try RolloutFixture(replicas: 1, nodes: 1)
    try web.update()
    #expect(web.wanted.map(\.revision) == [1, 2])
    try web.change { service, now in
      var template = service.spec.task
      template.container.image = "web:3"
      service.update(to: template, at: now)
      try service.pauseRollout(because: "by hand")
    }
    try web.cluster.addNode("m2")
    try web.cluster.loseNode("m1", stored: true)
    try web.cluster.work()
    #expect(web.wanted.map(\.revision) == [1])
  }

  @Test(arguments: [true, false])
  func aSlotAddedDuringAPausedRolloutStartsWithTheKnownGoodRevision(isRollback: Bool) throws {
    var web = try RolloutFixture(replicas: 2)
    try web.update()
    if isRollback {
      try web.finish()
      try web.change { service, now in try service.rollBack(to: 1, at: now) }
    }
    try web.change { service, _ in
      service.spec.mode = .replicated(replicas: 3)
      try service.pauseRollout(because: "by hand")
    }
    #expect(web.wanted.filter { $0.slot == 3 }.map(\.revision) == [1])
  }

  /// The slot gets its new task even if another slot has started the delay by the time that its old task stops. If the
  /// rollout is paused, it gets the old revision again, because no new task has run in it.
  @Test(arguments: [true, false]) func aStoppedTaskIsReplacedWithoutTheUpdateDelay(isPaused: Bool) throws {
    var web = try RolloutFixture(replicas: 3) {
      ($0.update.parallelism, $0.update.order) = (.slots(2), .stopFirst)
      ($0.update.delay, $0.update.monitor) = (.seconds(30), .zero)
    }
    try web.update()
    let slow = try #require(web.tasks.first { $0.slot == 2 && $0.desiredState == .shutdown })
    for _ in 0..<4 { try web.obey(except: slow.id) }
    #expect(web.wanted.contains { $0.slot == 1 && $0.provenAt != nil })
    if isPaused { try web.change { service, _ in try service.pauseRollout(because: "by hand") } }
    try web.settle()
    #expect(web.wanted.filter { $0.slot == 2 }.map(\.revision) == [isPaused ? 1 : 2])
    #expect(web.wanted.filter { $0.slot == 3 }.map(\.revision) == [1])
  }

  /// Slot 2 has lost its serving task. Its staged task does not serve, so stop-first must leave slot 1 running.
  @Test func aBlueGreenTaskAwaitingPromotionDoesNotCountAsServing() throws {
    var web = try staged(replicas: 2)
    #expect(web.standby == ["1@2", "2@2"])
    let lost = try #require(web.wanted.first { $0.slot == 2 && $0.revision == 1 })
    try web.cluster.report(lost, TaskStatus(state: .failed, since: web.cluster.now), from: lost.nodeID ?? "")
    var template = web.service.spec.task
    template.container.image = "web:3"
    try web.change { service, now in
      (service.spec.update.strategy, service.spec.update.order) = (.rolling, .stopFirst)
      service.update(to: template, at: now)
    }
    #expect(web.serving == ["1@1"])
  }

  /// A slot has two tasks when a paused rollout replaces the running one, and the newer task's node drains with a
  /// deadline.
  @Test(arguments: [1, 2]) func drainingANodeMidUpdateLeavesOneTaskOfTheSlotServing(nodes: Int) throws {
    var web = try RolloutFixture(replicas: 1, nodes: nodes)
    try web.update()
    try web.obey()
    #expect(web.serving == ["1@1", "1@2"])
    let newest = try #require(web.wanted.first { $0.revision == 2 })
    var node = try #require(newest.nodeID.flatMap(web.cluster.view.node))
    node.availability = .drain
    node.drainDeadline = web.cluster.now + .seconds(300)
    try web.cluster.update { try $0.put(node) }
    try web.change { service, now in
      service.spec.update.order = .stopFirst
      var template = service.spec.task
      template.container.image = "web:3"
      service.update(to: template, at: now)
      try service.pauseRollout(because: "by hand")
    }
    #expect(web.serving.contains(nodes == 1 ? "1@2" : "1@1"))
  }

  /// A plan may be split across transactions, so the store may hold only its first part.
  @Test func aRolloutScaledToZeroCompletesOnlyAfterItsTasksAreRemoved() throws {
    var web = try RolloutFixture(replicas: 2)
    try web.update()
    var service = web.service
    service.spec.mode = .replicated(replicas: 0)
    try web.cluster.update { try $0.put(service) }
    let plan = ServicePlanner.plan(
      service: web.service, tasks: web.tasks, nodes: NodeDirectory(web.cluster.view.nodes), now: web.cluster.now,
      newID: { "new" })
    #expect(plan.service == nil && plan.puts.contains { $0.desiredState == .remove })
    try web.settle()
    #expect(web.rollout?.state == .completed && web.tasks.isEmpty)
  }

  @Test func aReplicaRemovedAndAddedAgainByScalingDoesNotReuseItsEarlierRevision() throws {
    var web = try RolloutFixture(replicas: 2)
    try web.update()
    try web.finish()
    try web.change { service, _ in service.spec.mode = .replicated(replicas: 1) }
    #expect(web.tasks.contains { $0.slot == 2 && $0.desiredState == .remove })
    try web.change { service, now in
      try service.rollBack(to: 1, at: now)
      try service.pauseRollout(because: "by hand")
      service.spec.mode = .replicated(replicas: 2)
    }
    try web.settle()
    #expect(web.wanted.filter { $0.slot == 2 }.map(\.revision) == [1], "not with what it had before it was scaled away")
  }

  @Test func aDownNodeDoesNotBlockAGlobalRollout() throws {
    var web = try RolloutFixture { $0.mode = .global }
    try web.cluster.loseNode("m3", stored: true)
    try web.update()
    try web.finish()
    #expect(web.rollout?.state == .completed && web.serving == ["0@1", "0@2", "0@2"])
    try web.cluster.addNode("m3")
    try web.settle()
    #expect(web.serving == ["0@2", "0@2", "0@2"])
  }

  /// The new revision may be the reason why the machine went down.
  @Test func aGlobalRolloutStallsWhenTheNodeBeingUpdatedGoesDown() throws {
    var web = try RolloutFixture { $0.mode = .global }
    try web.update()
    try web.obey()
    try web.obey()
    let turn = try #require(web.wanted.first { $0.revision == 2 }?.nodeID)
    try web.cluster.loseNode(turn, stored: true)
    for _ in 0..<10 {
      try web.settle()
      try web.advance(.seconds(5))
    }
    #expect(web.serving.filter { $0 == "0@1" }.count == 2 && web.rollout?.state == .running)
  }

  @Test func aFailedTaskOnADownNodeDoesNotBlockAResumedRollout() throws {
    var web = try RolloutFixture { $0.mode = .global }
    try web.update()
    try web.finish(bad: ["web:2"])
    let failed = try #require(web.wanted.first { $0.revision == 2 }?.nodeID)
    try web.cluster.loseNode(failed, stored: true)
    try web.change { service, _ in try service.resumeRollout() }
    try web.finish()
    #expect(
      web.wanted.filter { $0.nodeID != failed }.allSatisfy { $0.revision == 2 } && web.rollout?.state == .completed)
  }

  @Test(arguments: [3, 4]) func anUnschedulableTaskDoesNotBlockOtherSlots(_ replicas: Int) throws {
    var web = try RolloutFixture(replicas: replicas) { $0.task.placement.maxPerNode = 1 }
    if replicas == 3 { try web.cluster.loseNode("m3", stored: true) }
    try web.settle()
    try web.update()
    for _ in 0..<10 {
      try web.settle()
      try web.advance(.seconds(5))
    }
    let there = web.wanted.filter { $0.status.isServing && web.cluster.alive.contains($0.nodeID ?? "") }
    #expect(there.count == replicas - 1 && there.allSatisfy { $0.revision == 2 }, "\(web.serving)")
  }

  @Test func aConstraintChangeStopsOldGlobalTasksOnlyAfterTheNewTasksServe() throws {
    var web = try RolloutFixture { $0.mode = .global }
    func update(_ constraint: String) throws {
      try web.change { service, now in
        var template = service.spec.task
        template.placement.constraints = [constraint]
        service.update(to: template, at: now)
      }
    }
    try update("node.id==nobody")
    try web.settle()
    #expect(web.rollout?.state == .paused && web.serving == ["0@1", "0@1", "0@1"], "a slip of the pen")
    try update("node.id==m2")
    try web.finish { web in #expect(web.serving.count >= 2 || web.serving == ["0@3"]) }
    try web.settle()
    #expect(web.rollout?.state == .completed && web.serving == ["0@3"])
  }

  private func staged(replicas: Int) throws -> RolloutFixture {
    var web = try RolloutFixture(replicas: replicas) { $0.update.strategy = .blueGreen(keep: .seconds(60)) }
    try web.update()
    try web.finish()
    #expect(web.rollout?.state == .staged)
    return web
  }
}
