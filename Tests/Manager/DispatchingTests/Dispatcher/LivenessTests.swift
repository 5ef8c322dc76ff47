import ClusterModel
import NIOConcurrencyHelpers
import TestKit
import Testing

@testable import Dispatching
@testable import ManagerTestKit
@testable import NodeMembership
@testable import Orchestration

@Suite struct LivenessTests {
  private static func state(_ fixture: LoopsFixture, _ node: NodeID = "n1") -> ClusterNode.State? {
    fixture.store.view.node(node)?.state
  }

  /// Connects a worker and disconnects it, which starts its node's grace period.
  private static func comeAndGo(_ fixture: LoopsFixture) async throws {
    let session = Task {
      var worker = try await FakeWorker("n1", fixture.dispatcher); while try await worker.next() != nil {}
    }
    try await fixture.eventually { $0.node("n1")?.state == .ready }
    session.cancel()
    try await fixture.settle { fixture.clock.sleepers == 1 }
  }

  @Test func registeringAnUnchangedNodeAgainWritesNothingToTheStore() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      var first = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await first.next()
      #expect(Self.state(fixture) == .ready)
      let commits = fixture.log.count
      var second = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await second.next()
      fixture.clock.advance(by: .seconds(3600))
      #expect(fixture.log.count == commits)
    }
  }

  @Test func aReregisteringNodeKeepsItsDrainSettingAndMergesItsLabels() {
    var stored = PlanFixture.node("n1")
    stored.availability = .drain
    stored.labels = ["zone": "a", "disk": "hdd"]
    stored.state = .down
    stored.message = "gone"
    var announced = PlanFixture.node("n1", memory: 2 << 30)
    announced.labels = ["disk": "ssd"]
    let node = NodeRegistration.arrived(announced, stored: stored)
    #expect(node.availability == .drain)
    #expect(node.labels == ["zone": "a", "disk": "ssd"])
    #expect(node.description.resources.memoryBytes == 2 << 30)
    #expect(node.state == .ready && node.message.isEmpty)
  }

  @Test func aNodeWithARuntimeProblemKeepsItsTasksAndGetsNoNewOnes() async throws {
    try await LoopsFixture.run { fixture in
      try await fixture.createService("web", mode: .replicated(replicas: 1))
      let worker = try await FakeWorker("n1", fixture.dispatcher)
      defer { withExtendedLifetime(worker) {} }
      try await fixture.eventually { $0.tasks.contains { $0.nodeID == "n1" } }
      let placed = Set(fixture.store.view.tasks.map(\.id))
      var node = try #require(fixture.store.view.node("n1"))
      node.runtimeProblem = "containerd does not answer"
      try await fixture.dispatcher.update(node: node)
      try await fixture.createService("api", mode: .replicated(replicas: 1))
      try await fixture.eventually { $0.tasks.contains { $0.status.message == "1 node: containerd does not answer" } }
      #expect(fixture.store.view.node("n1")?.state == .ready)
      #expect(
        Set(fixture.store.view.tasks.filter { $0.serviceName == "web" && $0.desiredState == .running }.map(\.id))
          == placed)
      node.runtimeProblem = ""
      try await fixture.dispatcher.update(node: node)
      try await fixture.eventually { $0.tasks.allSatisfy { $0.nodeID == "n1" } }
      node.id = "n2"
      let unknown = node
      await #expect(throws: WarrenError.self) { try await fixture.dispatcher.update(node: unknown) }
    }
  }

  @Test func aNodeThatReconnectsWhileBeingMarkedDownBecomesReady() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      try await Self.comeAndGo(fixture)
      fixture.log.closeGate()
      fixture.clock.advance(by: .seconds(10))
      try await fixture.settle { fixture.log.waiting == 1 }
      var back = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await back.next()
      fixture.log.openGate()
      try await fixture.eventually { $0.node("n1")?.state == .down }
      let end = await #expect(throws: WarrenError.self) { while try await back.next() != nil {} }
      #expect(end?.code == .unavailable && end?.message.contains("marked down just as it returned") == true)
      var again = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await again.next()
      #expect(Self.state(fixture) == .ready)
    }
  }

  @Test func aNodeMarkedDownDuringRegistrationBecomesReady() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      fixture.log.afterNext { [store = fixture.store] in
        try await store.update { transaction in
          var node = try #require(transaction.view.node("n1"))
          node.state = .down
          try transaction.put(node)
        }
      }
      var worker = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await worker.next()
      #expect(Self.state(fixture) == .ready)
    }
  }

  @Test func aDemotedManagerIsMarkedDownIfItsWorkerNeverConnects() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      var manager = PlanFixture.node("m1")
      manager.roles = [.manager]
      try await fixture.store.update { [manager] in try $0.put(manager) }
      try await fixture.store.update { transaction in
        var node = try #require(transaction.view.node("m1"))
        node.roles = [.worker]
        try transaction.put(node)
      }
      try await fixture.settle { fixture.clock.sleepers == 1 }
      fixture.clock.advance(by: .seconds(10))
      try await fixture.eventually { $0.node("m1")?.state == .down }
    }
  }

  @Test func aNodeIsMarkedDownWhenItsWorkerIsDisconnectedForTenSeconds() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      try await Self.comeAndGo(fixture)
      fixture.clock.advance(by: .seconds(9))
      #expect(Self.state(fixture) == .ready)
      fixture.clock.advance(by: .seconds(1))
      try await fixture.eventually { $0.node("n1")?.state == .down }
      #expect(fixture.store.view.node("n1")?.message == "its worker has not been heard from for 10 s or more")
      var worker = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await worker.next()
      #expect(Self.state(fixture) == .ready)
    }
  }

  @Test func aWorkerThatReturnsWithinTheGracePeriodIsNotMarkedDown() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      let session = Task {
        var worker = try await FakeWorker("n1", fixture.dispatcher); while try await worker.next() != nil {}
      }
      try await fixture.eventually { $0.node("n1") != nil }
      session.cancel()
      try await fixture.settle { fixture.clock.sleepers == 1 }
      fixture.clock.advance(by: .seconds(9))
      let commits = fixture.log.count
      var worker = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await worker.next()
      fixture.clock.advance(by: .seconds(60))
      try await fixture.settle { fixture.clock.sleepers == 0 }
      #expect(Self.state(fixture) == .ready)
      #expect(fixture.log.count == commits)
    }
  }

  @Test func aManagerWithoutAWorkerIsNotMarkedDown() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      var manager = PlanFixture.node("m1")
      manager.roles = [.manager]
      try await fixture.store.update { [manager] in
        try $0.put(manager)
        try $0.put(PlanFixture.node("n1"))
      }
    } _: { fixture in
      try await fixture.settle { fixture.clock.sleepers > 0 }
      fixture.clock.advance(by: .seconds(10))
      try await fixture.eventually { $0.node("n1")?.state == .down }
      #expect(Self.state(fixture, "m1") == .ready)
    }
  }

  /// If all workers were silent, it was probably the manager that was cut off. The first worker to reconnect must not
  /// get the tasks of those that are about to.
  @Test func afterAFullOutageAllNodesGetANewGracePeriodWhenOneWorkerReconnects() async throws {
    try await LoopsFixture.run { fixture in
      let sessions = ["n1", "n2"].map { id in
        Task {
          var worker = try await FakeWorker(NodeID(id), fixture.dispatcher)
          while try await worker.next() != nil {
            for task in worker.tasks.keys { try await worker.report(task, .running) }
          }
        }
      }
      // Wait for both nodes, or the first would get both tasks.
      try await fixture.eventually { $0.nodes.count == 2 }
      try await fixture.createService("web", mode: .replicated(replicas: 2))
      try await fixture.eventually { $0.tasks.count == 2 && $0.tasks.allSatisfy { $0.status.state == .running } }
      let placed = Set(fixture.store.view.tasks.map(\.id))
      for session in sessions { session.cancel() }
      try await fixture.settle { fixture.clock.sleepers(for: .seconds(10)) == 2 }
      fixture.clock.advance(by: .seconds(10))
      try await fixture.eventually { $0.nodes.allSatisfy { $0.state == .down } }
      var first = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await first.next()
      #expect(Self.state(fixture, "n2") == .ready)
      var second = try await FakeWorker("n2", fixture.dispatcher)
      _ = try await second.next()
      #expect(Set(first.tasks.keys).union(second.tasks.keys) == placed)
      #expect(Set(fixture.store.view.tasks.map(\.id)) == placed)
      // A worker that then disconnects is marked down after a grace period of its own.
      fixture.clock.advance(by: .seconds(1))
      _ = consume second
      try await fixture.settle { fixture.clock.sleepers(for: .seconds(10)) == 1 }
      fixture.clock.advance(by: .seconds(10))
      try await fixture.eventually { $0.node("n2")?.state == .down && $0.tasks(onNode: "n1").count == 2 }
    }
  }

  /// Both grace periods end together. The first worker reconnects after both nodes are stored as down, but before that
  /// write has returned to the dispatcher.
  @Test func aWorkerReconnectingWhileAllNodesAreBeingMarkedDownRestartsEveryGracePeriod() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      for id in ["n1", "n2"] {
        _ = try await FakeWorker(NodeID(id), fixture.dispatcher)
        try await fixture.addTask(TaskID("t-" + id), on: NodeID(id), .running)
      }
      try await fixture.settle { await fixture.dispatcher.absences.count == 2 && fixture.clock.sleepers == 2 }
      fixture.log.closeGate()
      fixture.clock.advance(by: .seconds(10))
      try await fixture.settle { fixture.log.waiting > 0 }
      let back = NIOLockedValueBox<AsyncThrowingStream<Assignment, any Error>?>(nil)
      fixture.log.afterNext {
        let session = try await fixture.dispatcher.openSession(node: PlanFixture.node("n1"))
        back.withLockedValue { $0 = session }
      }
      fixture.log.openGate()
      try await fixture.settle { back.withLockedValue { $0 != nil } && fixture.clock.sleepers == 1 }
      fixture.clock.advance(by: .seconds(19))
      #expect(Self.state(fixture, "n2") == .ready)
      fixture.clock.advance(by: .seconds(1))
      try await fixture.eventually { $0.node("n2")?.state == .down && $0.node("n1")?.state == .ready }
    }
  }

  @Test func theFirstWorkerToReconnectAfterAllDisconnectedRestartsEveryGracePeriod() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      let sessions = ["n1", "n2"].map { id in
        Task {
          var worker = try await FakeWorker(NodeID(id), fixture.dispatcher); while try await worker.next() != nil {}
        }
      }
      try await fixture.eventually { $0.nodes.count { $0.state == .ready } == 2 }
      for session in sessions { session.cancel() }
      try await fixture.settle { await fixture.dispatcher.absences.count == 2 && fixture.clock.sleepers == 2 }
      fixture.clock.advance(by: .seconds(9))
      var first = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await first.next()
      // The original grace periods would end now.
      fixture.clock.advance(by: .seconds(1))
      try await fixture.settle { fixture.clock.sleepers <= 1 }
      #expect(Self.state(fixture, "n2") == .ready)
      fixture.clock.advance(by: .seconds(10))
      try await fixture.eventually { $0.node("n2")?.state == .down }
      #expect(Self.state(fixture) == .ready)
    }
  }

  /// The grace period grows with the number of managers, because a worker may try each silent one for 2 s.
  @Test(arguments: [(managers: 1, grace: 10), (3, 12), (5, 14)])
  func aNewDispatcherGivesNodesAFreshGracePeriod(_ managers: Int, _ grace: Int) async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      try await fixture.store.update { transaction in
        try transaction.put(PlanFixture.node("n1"))
        for number in 1...managers {
          try transaction.put(
            ClusterNode(id: NodeID("m\(number)"), roles: [.manager], description: NodeDescription(hostname: "")))
        }
      }
    } _: { fixture in
      try await fixture.settle { fixture.clock.sleepers == 1 }
      fixture.clock.advance(by: .seconds(grace - 1))
      #expect(Self.state(fixture) == .ready)
      try await fixture.settle { fixture.clock.sleepers == 1 }
      fixture.clock.advance(by: .seconds(1))
      try await fixture.eventually { $0.node("n1")?.state == .down }
    }
  }

  @Test func aRemovedNodesSessionEnds() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      var worker = try await FakeWorker("n1", fixture.dispatcher)
      _ = try await worker.next()
      try await fixture.store.update { transaction in
        if let node = transaction.view.node("n1") { try transaction.remove(node) }
      }
      let error = await #expect(throws: WarrenError.self) { _ = try await worker.next() }
      #expect(error?.code == .failedPrecondition)
      #expect(fixture.clock.sleepers == 0)
    }
  }
}
