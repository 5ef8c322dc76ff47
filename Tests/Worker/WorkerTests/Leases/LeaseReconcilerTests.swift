import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import Worker

struct LeaseReconcilerTests {
  @Test func aTaskThatWritesReplicatedDataStopsWhenItsLeaseExpiresAndRestartsWithANewLease() async throws {
    try await AgentFixture.with { node in
      let site = LeaseFixture(node: node)
      try await site.life { _ in
        try await site.start(.auto)
        #expect(site.timeLeft(of: "t-0") != nil)
        site.answer.withLockedValue { $0 = nil }
        try await eventually("it says why it waits") {
          node.clock.advance(by: .seconds(1))
          return await node.manager.status("t")?.message.hasPrefix("waiting for the lease on volume rows") == true
        }
        #expect(await node.engine.running.isEmpty)
        #expect(await node.manager.status("t")?.lastExit?.isOwnFault == false)
        site.answer.withLockedValue { $0 = .granted }
        try await site.untilStatus { $0.state == .running }
      }
    }
  }

  @Test func aDaemonThatStopsLiftsItsFenceOnlyWithAManualPlan() async throws {
    try await AgentFixture.with { node in
      let site = LeaseFixture(node: node)
      try await site.life { leases in
        try await site.start(.lossless)
        site.answer.withLockedValue { $0 = .refused }
        await leases.expectStop()
        #expect(site.timeLeft(of: "t-0") != nil)
        site.answer.withLockedValue { $0 = .granted }
        let hasEnded = NIOLockedValueBox(false)
        let stop = Task {
          await leases.expectStop()
          hasEnded.withLockedValue { $0 = true }
        }
        defer { stop.cancel() }
        try await eventually("it waits for the plan") { node.clock.sleepers(for: .milliseconds(50)) > 0 }
        #expect(site.timeLeft(of: "t-0") != nil)
        await node.manager.plan([LeaseFixture.plan(.manual)])
        try await eventually("the fence is gone") { site.timeLeft(of: "t-0") == nil }
        try await eventually("the daemon may stop") {
          node.clock.advance(by: .milliseconds(50))
          return hasEnded.withLockedValue { $0 }
        }
      }
    }
  }

  @Test func aWorkerRestartKeepsEachContainersLeaseExpiryTimerAndRemovesUnneededTimers() async throws {
    try await AgentFixture.with { node in
      let site = LeaseFixture(node: node)
      try await site.life { _ in try await site.start(.auto) }
      site.answer.withLockedValue { $0 = nil }
      node.clock.advance(by: .seconds(5))
      let left = try #require(site.timeLeft(of: "t-0"))
      try await site.life { _ in
        await node.manager.assign(node.task("other"))
        try await node.told(.running, of: "other")
      }
      #expect(site.timeLeft(of: "t-0") == left)
      await node.manager.plan([LeaseFixture.plan(.manual)])
      try await site.life { _ in try await eventually("the fence is gone") { site.timeLeft(of: "t-0") == nil } }
    }
  }

  @Test func aTaskWaitsForAManagersConfirmationToStartAfterItsVolumesStandbyIsRemoved() async throws {
    try await AgentFixture.with { node in
      let site = LeaseFixture(node: node)
      site.answer.withLockedValue { $0 = nil }
      await node.manager.plan([LeaseFixture.plan(.manual)])
      await node.manager.assign(site.task)
      try await site.life { _ in try await site.untilStatus { $0.message.contains("a manager or node n2") } }
      await node.manager.plan([])
      try await site.life { _ in
        try await site.untilStatus { $0.message.hasPrefix("waiting for a manager to confirm") }
      }
      // The journal has no plan any more.
      try await site.life { _ in
        site.answer.withLockedValue { $0 = .superseded }
        try await site.untilStatus { $0.message.hasSuffix("is superseded") }
        #expect(await node.engine.running.isEmpty)
        site.answer.withLockedValue { $0 = .granted }
        try await site.untilStatus { $0.state == .running }
      }
    }
  }

  @Test(arguments: ["", "[{", "{}", "[{\"task\":1}]"])
  func aDamagedLeaseFileIsRebuiltFromThePlans(text: String) async throws {
    try await AgentFixture.with { node in
      let path = "\(node.directory)/leases.json"
      try text.write(toFile: path, atomically: true, encoding: .utf8)
      let site = LeaseFixture(node: node)
      try await site.life { _ in try await site.start(.manual) }
      let saved = try JSONDecoder().decode([LeasedData].self, from: Data(contentsOf: URL(filePath: path)))
      #expect(saved.map(\.task) == ["t"])
      #expect(site.timeLeft(of: "t-0") == nil)
    }
  }

  @Test func mountingASubdirectoryOfReplicatedDataRequiresTheLease() {
    var plan = LeaseFixture.plan(.auto)
    plan.volumes[0].path = "/srv/db"
    var state = Assignment()
    state.standbys.updated = [plan]
    var table = LeaseTable(node: "n1", leased: [])
    table.take(state, now: .zero)
    for (path, goal) in [("/srv/db/wal", FenceGoal.closed), ("/srv/db2", .absent)] {
      var task = ClusterTask.sample()
      task.paths = [VolumeBinding(ClusterVolume(id: "p", path: path, on: "n1"), at: "/data", pins: true)]
      task.paths[0].createsSubpath = true
      #expect(table.verdict(on: task, now: .seconds(12)).fence == goal)
    }
  }

  @Test func aStandbyConfirmsALeaseRevocationOnlyAfterJournalingIt() async throws {
    try await AgentFixture.with { node in
      let journal = try Journal(path: node.journalPath)
      let grantor = StandbyGrantor(
        node: "n2", path: "\(node.directory)/returned-leases.json", journal: journal, clock: node.clock)
      var state = Assignment()
      state.standbys.updated = [LeaseFixture.plan(.auto) { $0.promotion = .init(operation: "o") }]
      await grantor.take(state)
      #expect(await grantor.grantorStatus(ofGroup: "g").revokedFor == nil)
      try await journal.standbyPlans.write(state.standbys)
      let status = await grantor.grantorStatus(ofGroup: "g")
      #expect(status.revokedFor == "o" && status.remaining == .seconds(13))
    }
  }

  @Test func aReturnedLeaseOutlivesTheStandbysDaemonUntilALaterDaemonOfThePrimaryIsGranted() async throws {
    try await AgentFixture.with { node in
      let journal = try Journal(path: node.journalPath)
      let plan = LeaseFixture.plan(.auto)
      func restarted() async -> StandbyGrantor {
        let grantor = StandbyGrantor(node: "n2", path: "\(node.directory)/returned-leases.json", journal: journal)
        var state = Assignment()
        state.standbys.updated = [plan]
        await grantor.take(state)
        return grantor
      }
      func ask(_ grantor: StandbyGrantor, daemon: Int64, givesBack: Bool = false) async throws -> Bool {
        var request = plan.leaseRequest.wire
        request.startedAt.seconds = daemon
        if givesBack { request.returnedGeneration = plan.generation }
        let answer = await grantor.answer(try request.serializedBytes(), inGroup: "g")
        return try Warren_V1_LeaseAnswer(serializedBytes: answer).granted
      }
      _ = try await ask(restarted(), daemon: 1, givesBack: true)
      let grantor = await restarted()
      #expect(try await !ask(grantor, daemon: 1))
      #expect(await grantor.grantorStatus(ofGroup: "g").returned?.daemon == Timestamp(seconds: 1))
      #expect(try await ask(grantor, daemon: 2))
      _ = try await ask(grantor, daemon: 1, givesBack: true)
      #expect(await grantor.grantorStatus(ofGroup: "g").returned == nil)
      #expect(await restarted().grantorStatus(ofGroup: "g").returned == nil)
    }
  }
}
