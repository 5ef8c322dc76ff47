import ClusterModel
import Testing

@testable import ManagerTestKit

@Suite struct RolloutTests {
  @Test func startFirstKeepsEverySlotRunning() throws {
    var web = try RolloutFixture()
    try web.update()
    #expect(web.rollout?.state == .running && web.service.revision == 2)
    var most = 0
    try web.finish { web in
      #expect(Set(web.wanted.filter { $0.status.state == .running }.map(\.slot)).count == 4)
      most = max(most, web.wanted.count)
    }
    #expect(web.rollout?.state == .completed && web.serving == ["1@2", "2@2", "3@2", "4@2"])
    #expect(most == 5)
  }

  @Test(arguments: [1, 2, 3]) func stopFirstRespectsTheParallelism(_ parallelism: Int) throws {
    var web = try RolloutFixture(replicas: 6) {
      $0.update.order = .stopFirst
      $0.update.parallelism = .slots(parallelism)
    }
    try web.update()
    var fewest = 6
    try web.finish { web in
      fewest = min(fewest, web.serving.count)
      #expect(web.wanted.count <= 6)
    }
    #expect(web.rollout?.state == .completed && web.serving.allSatisfy { $0.hasSuffix("@2") } && web.serving.count == 6)
    #expect(fewest == 6 - parallelism)
  }

  /// The cluster learns an image's platforms only when a node rejects a task.
  @Test(arguments: [false, true]) func anUpdatePausesIfNoNodeSupportsTheImagesPlatform(_ isForNone: Bool) throws {
    var web = try RolloutFixture(replicas: 3)
    try web.cluster.update { transaction in
      guard var node = transaction.view.node("m1") else { return }
      node.description.architecture = "arm64"
      try transaction.put(node)
    }
    try web.update()
    var rejections = 0
    for _ in 0..<300 where web.rollout?.state == .running {
      for task in web.wanted where task.revision == 2 && task.status.state == .assigned {
        guard let node = task.nodeID, isForNone || node == "m1" else { continue }
        var status = task.status
        (status.state, status.message, status.since) = (.rejected, "no variant", web.cluster.now)
        try web.cluster.report(task, status, from: node)
        rejections += 1
      }
      try web.obey()
      try web.advance(.seconds(1))
    }
    #expect(rejections > 0 && web.rollout?.state == (isForNone ? .paused : .completed))
    #expect(web.rollout?.message.contains("no variant") == isForNone)
  }

  @Test func theOldTaskStopsAfterTheNewTaskPassesItsMonitorPeriod() throws {
    var web = try RolloutFixture(replicas: 1)
    try web.update()
    try web.obey()
    #expect(web.serving == ["1@1", "1@2"])
    try web.advance(.milliseconds(4999))
    #expect(web.serving == ["1@1", "1@2"])
    try web.advance(.milliseconds(1))
    #expect(web.serving == ["1@2"] && web.rollout?.state == .running)
    // The rollout completes when the old task has stopped.
    try web.obey()
    #expect(web.rollout?.state == .completed && web.rollout?.endedAt == web.cluster.now)
  }

  @Test func aRolloutWaitsForTheUpdateDelayBetweenReplacements() throws {
    var web = try RolloutFixture(replicas: 2) {
      $0.update.delay = .seconds(30)
      $0.update.monitor = .zero
    }
    try web.update()
    try web.settle()
    #expect(web.serving == ["1@2", "2@1"])
    try web.advance(.seconds(29))
    try web.settle()
    #expect(web.serving == ["1@2", "2@1"])
    try web.advance(.seconds(1))
    try web.settle()
    #expect(web.serving == ["1@2", "2@2"] && web.rollout?.state == .completed)
  }

  /// The clock may be set back, or the next leader's may be behind. The rollout must not wait for it to catch up.
  @Test func aClockThatIsSetBackDoesNotBlockARollout() throws {
    var web = try RolloutFixture { $0.update.delay = .seconds(10) }
    try web.update()
    for _ in 0..<3 {
      try web.obey()
      try web.advance(.seconds(-3600))
    }
    try web.finish()
    #expect(web.rollout?.state == .completed && web.serving == ["1@2", "2@2", "3@2", "4@2"])
  }

  /// Ended tasks of the target revision now look newer than the rollback, and must not count as its progress.
  @Test func aRollbackRespectsTheParallelismAfterTheClockIsSetBack() throws {
    var web = try RolloutFixture { ($0.update.order, $0.rollback.order) = (.stopFirst, .stopFirst) }
    try web.advance(.seconds(600))
    try web.update()
    try web.finish()
    try web.advance(.seconds(600))
    try web.change { try $0.rollBack(to: nil, at: $1) }
    try web.advance(.seconds(-3600))
    var fewest = 4
    try web.finish { fewest = min(fewest, $0.serving.count) }
    #expect(web.rollout?.state == .completed && web.serving == ["1@1", "2@1", "3@1", "4@1"])
    #expect(fewest == 3)
  }

  @Test func percentageParallelismRoundsDownToAtLeastOneSlot() {
    var policy = UpdatePolicy()
    policy.parallelism = .percent(25)
    #expect([1, 3, 4, 10].map(policy.slotsAtOnce) == [1, 1, 1, 2])
    policy.parallelism = .slots(0)
    #expect(policy.slotsAtOnce(of: 7) == 7)
  }

  @Test func aFailingUpdatePausesWhileTheOldTasksKeepServing() throws {
    var web = try RolloutFixture()
    try web.update()
    try web.finish(bad: ["web:2"])
    #expect(
      web.rollout?.state == .paused && web.rollout?.message == "web.1 failed: exited with 3"
        && web.rollout?.failures == 1)
    for _ in 0..<50 {
      try web.obey(bad: ["web:2"])
      try web.advance(.seconds(1))
    }
    #expect(web.serving == ["1@1", "2@1", "3@1", "4@1"])
    #expect(web.wanted.filter { $0.revision == 2 }.map(\.slot) == [1])
  }

  @Test func aBadUpdateIsRolledBack() throws {
    var web = try RolloutFixture { $0.update.failureAction = .rollback }
    let before = web.wanted.map(\.id)
    try web.update()
    try web.finish(bad: ["web:2"]) { #expect(Set($0.serving.filter { $0.hasSuffix("@1") }).count == 4) }
    #expect(web.rollout?.kind == .rollback && web.rollout?.state == .completed && web.service.revision == 1)
    #expect(web.service.spec.task.container.image == "web:1")
    #expect(web.rollout?.message == "web.1 failed: exited with 3")
    // No old task was replaced.
    #expect(web.wanted.map(\.id) == before)
  }

  @Test func aFailureLateInARolloutAlsoRollsBackTheReplicasAlreadyUpdated() throws {
    var web = try RolloutFixture {
      $0.update.failureAction = .rollback
      $0.update.order = .stopFirst
    }
    try web.update()
    try web.settle()
    try web.advance(.seconds(5))
    try web.obey()
    #expect(web.serving.contains("1@2"))
    try web.finish(bad: ["web:2"])
    #expect(web.rollout?.kind == .rollback && web.rollout?.state == .completed)
    #expect(web.serving == ["1@1", "2@1", "3@1", "4@1"])
  }

  @Test func aRolloutToleratesSomeFailures() throws {
    var web = try RolloutFixture(replicas: 4) { $0.update.maxFailureRatio = 0.25 }
    try web.update()
    try web.obey(bad: ["web:2"])
    #expect(web.rollout?.state == .running && web.rollout?.failures == 1)
    try web.finish()
    #expect(web.rollout?.state == .completed)
    try web.settle()
    #expect(web.serving == ["1@2", "2@2", "3@2", "4@2"])
  }

  @Test func theContinuePolicyFinishesARolloutDespiteFailures() throws {
    var web = try RolloutFixture { $0.update.failureAction = .proceed }
    try web.update()
    try web.finish(bad: ["web:2"])
    #expect(web.rollout?.state == .completed && web.rollout?.failures == 4)
  }

  @Test func aResumedRolloutContinuesWhereItPaused() throws {
    var web = try RolloutFixture()
    try web.update()
    try web.obey()
    try web.change { service, _ in try service.pauseRollout(because: "paused by hand") }
    for _ in 0..<20 {
      try web.obey()
      try web.advance(.seconds(1))
    }
    #expect(web.serving == ["1@2", "2@1", "3@1", "4@1"])
    try web.change { service, _ in try service.resumeRollout() }
    try web.finish()
    #expect(web.serving == ["1@2", "2@2", "3@2", "4@2"])
  }

  @Test func resumingAPausedRolloutResetsTheFailureCountAndRetriesTheUpdate() throws {
    var web = try RolloutFixture()
    try web.update()
    try web.finish(bad: ["web:2"])
    try web.change { service, _ in try service.resumeRollout() }
    #expect(web.rollout?.failures == 0)
    try web.finish()
    try web.settle()
    #expect(web.rollout?.state == .completed && web.serving == ["1@2", "2@2", "3@2", "4@2"])
  }

  @Test(arguments: [UpdatePolicy.Strategy.rolling, .blueGreen(keep: .seconds(5)), .canary(weights: [50])])
  func resumingABadUpdateStopsNoServingTask(_ strategy: UpdatePolicy.Strategy) throws {
    var web = try RolloutFixture(replicas: 2) { $0.update.strategy = strategy }
    try web.update()
    for _ in 0..<3 {
      try web.finish(bad: ["web:2"]) { #expect($0.serving == ["1@1", "2@1"]) }
      #expect(web.rollout?.state == .paused)
      try web.change { service, _ in try service.resumeRollout() }
    }
  }

  @Test func theNewerOfTwoUpdatesWins() throws {
    var web = try RolloutFixture()
    try web.update()
    try web.settle()
    try web.advance(.seconds(5))
    try web.settle()
    try web.update(image: "web:3")
    try web.finish { #expect(Set($0.wanted.filter { $0.status.state == .running }.map(\.slot)).count == 4) }
    #expect(web.rollout?.state == .completed && web.serving == ["1@3", "2@3", "3@3", "4@3"])
    // A revision that was never fully rolled out is no target for a rollback.
    #expect(web.rollout?.from == 1)
  }

  @Test func aRollbackDuringAnUpdateReplacesOnlyTheUpdatedSlots() throws {
    var web = try RolloutFixture()
    try web.update()
    try web.settle()
    try web.advance(.seconds(5))
    try web.settle()
    let untouched = web.wanted.filter { $0.revision == 1 && $0.slot > 2 }.map(\.id)
    try web.change { service, now in try service.rollBack(to: nil, at: now) }
    #expect(web.service.revision == 1)
    try web.finish()
    #expect(web.serving == ["1@1", "2@1", "3@1", "4@1"])
    #expect(web.wanted.filter { $0.slot > 2 }.map(\.id) == untouched)
  }

  @Test func anUpdateThatChangesNothingReplacesNothing() throws {
    var web = try RolloutFixture()
    let before = web.tasks
    try web.update(image: "web:1")
    #expect(web.tasks == before && web.rollout == nil && web.service.revision == 1)
    try web.update(image: "web:1", force: true)
    try web.finish()
    #expect(web.serving == ["1@2", "2@2", "3@2", "4@2"])
  }

  @Test func aTaskLostDuringAPausedRolloutIsReplacedAtTheSameRevision() throws {
    var web = try RolloutFixture()
    try web.update()
    try web.obey()
    try web.change { service, _ in try service.pauseRollout(because: "by hand") }
    let lost = try #require(web.wanted.first { $0.slot == 4 })
    try web.cluster.loseNode(try #require(lost.nodeID), stored: true)
    try web.settle()
    #expect(web.wanted.first { $0.slot == 4 }?.revision == 1)
    #expect(web.wanted.first { $0.slot == 4 }?.id != lost.id)
  }

  @Test func anOldTaskOnADrainingNodeRunsUntilItsReplacementRuns() throws {
    var web = try RolloutFixture()
    try web.update()
    let old = try #require(web.wanted.first { $0.slot == 1 && $0.revision == 1 })
    var node = try #require(old.nodeID.flatMap(web.cluster.view.node))
    node.availability = .drain
    node.drainDeadline = web.cluster.now + .seconds(300)
    try web.cluster.update { try $0.put(node) }
    try web.finish { #expect(Set($0.wanted.filter { $0.status.state == .running }.map(\.slot)).count == 4) }
    #expect(web.rollout?.state == .completed && web.wanted.allSatisfy { $0.revision == 2 && $0.nodeID != node.id })
  }

  @Test func scalingDuringARolloutTakesEffect() throws {
    var web = try RolloutFixture(replicas: 2)
    try web.update()
    try web.obey()
    try web.change { service, _ in service.spec.mode = .replicated(replicas: 5) }
    try web.finish()
    #expect(web.serving == ["1@2", "2@2", "3@2", "4@2", "5@2"])
  }

  @Test func aGlobalServiceIsUpdatedOneNodeAtATime() throws {
    var web = try RolloutFixture { $0.mode = .global }
    try web.update()
    try web.finish { web in
      #expect(Set(web.wanted.filter { $0.status.state == .running }.map(\.nodeID)).count == 3)
      #expect(web.wanted.count <= 4)
    }
    #expect(web.rollout?.state == .completed && web.serving == ["0@2", "0@2", "0@2"])
  }

  @Test func aServiceWithoutReplicasIsUpdatedAtOnce() throws {
    var web = try RolloutFixture(replicas: 0)
    try web.update()
    #expect(web.rollout?.state == .completed)
  }

  @Test func aTaskLostWhenItsMachineGoesDownIsNotARolloutFailure() throws {
    var web = try RolloutFixture()
    try web.update()
    try web.obey()
    let new = try #require(web.wanted.first { $0.revision == 2 })
    var status = new.status
    (status.attempt, status.state) = (1, .waiting)
    status.lastExit = ExitStatus(code: -1, cause: .lostWithMachine, reason: "lost", at: web.cluster.now)
    try web.cluster.report(new, status, from: try #require(new.nodeID))
    try web.finish()
    #expect(web.rollout?.state == .completed && web.rollout?.failures == 0)
  }

  @Test func theDefaultOrderIsStopFirstIfTwoTasksWouldConflict() {
    var spec = ServiceSpec(name: "web", task: TaskSpec(container: ContainerSpec(image: "web")))
    spec.task.ports = [PublishedPort(hostPort: 80, containerPort: 80)]
    #expect(spec.order(of: spec.update).order == .startFirst)
    spec.task.container.mounts = [Mount(kind: .bind, source: "/a", target: "/data", readOnly: true)]
    #expect(spec.order(of: spec.update).order == .startFirst)
    spec.task.container.mounts = [Mount(kind: .bind, source: "/a", target: "/data")]
    #expect(spec.order(of: spec.update) == (.stopFirst, "two tasks of a slot would write to /data at once"))
    spec.update.order = .startFirst
    #expect(spec.order(of: spec.update) == (.startFirst, nil))
    spec = ServiceSpec(name: "web", task: TaskSpec(container: ContainerSpec(image: "web")))
    spec.task.ports = [PublishedPort(hostPort: 80, containerPort: 80)]
    spec.task.network = .host
    #expect(spec.order(of: spec.update).order == .stopFirst)
    let old = spec.task
    spec.task.network = .bridge
    #expect(
      spec.order(of: spec.update).order == .startFirst
        && spec.order(of: spec.update, replacing: [old]).order == .stopFirst)
    spec = ServiceSpec(name: "web", mode: .global, task: TaskSpec(container: ContainerSpec(image: "web")))
    #expect(spec.order(of: spec.update).order == .startFirst)
    spec.task.reservations.memoryBytes = 1 << 28
    #expect(spec.order(of: spec.update) == (.stopFirst, "a node may have no room for two tasks"))
  }

  /// With start-first, the new task would wait for ever for the port that the old one holds.
  @Test func anOldTaskOnTheHostsNetworkIsStoppedFirst() throws {
    var web = try RolloutFixture(replicas: 1, nodes: 1) { spec in
      (spec.task.network, spec.task.ports) = (.host, [PublishedPort(hostPort: 80, containerPort: 80)])
    }
    try web.change { service, now in
      var template = service.spec.task
      template.network = .bridge
      service.update(to: template, force: false, at: now)
    }
    try web.finish()
    #expect(web.rollout?.state == .completed && web.serving == ["1@2"])
  }
}
