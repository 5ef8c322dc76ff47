import ClusterModel
import Raft
import SwiftProtobuf
import Testing
import WarrenAPI
import WarrenProto

@testable import Consensus
@testable import Dispatching
@testable import ManagerTestKit
@testable import NodeMembership

/// Removing nodes, and changing their roles.
@Suite(.timeLimit(.minutes(10))) struct MembershipCallTests {
  private static func put(_ fixture: APIFixture) async throws {
    var manager = ClusterNode(id: "m1", roles: [.manager], description: NodeDescription(hostname: "m1"))
    (manager.memberID, manager.state) = (1, .ready)
    var worker = ClusterNode(id: "w1", roles: [.worker], description: NodeDescription(hostname: "w1"))
    (worker.state, worker.keys) = (.ready, ["k1", "k2"])
    var cluster = Cluster(id: "c1")
    cluster.lastMemberID = 4
    let (first, second, third) = (manager, worker, cluster)
    try await fixture.store.update {
      try $0.put(first)
      try $0.put(second)
      try $0.put(third)
    }
  }

  private static func remove(_ fixture: APIFixture, _ id: String, force: Bool = false, request: String = "")
    async throws
  {
    _ = try await fixture.client.call {
      try await $0.removeNode(.with { ($0.id, $0.force, $0.requestID) = (id, force, request) })
    }
  }

  @Test func removingAWorkerDeletesItsTasksAndRecordsItsKeysAsRemoved() async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      let service = ClusterService(id: "s1", spec: APIFixture.spec("web"))
      try await fixture.addTask("t1", of: service, node: "w1")
      try await fixture.addTask("t2", of: service, state: .failed, node: "w1")
      try await fixture.addTask("t3", of: service, node: "m1")
      try await fixture.addTask("job", of: service, state: .complete, node: "w1")
      let refusal = await failure { try await Self.remove(fixture, "w1") }
      #expect(refusal?.code == .failedPrecondition && fixture.store.view.node("w1") != nil)
      let index = fixture.store.view.index
      try await Self.remove(fixture, "w1", force: true, request: "r1")
      #expect(fixture.store.view.index == index + 1, "all of it at once")
      #expect(fixture.store.view.node("w1") == nil && Set(fixture.store.view.tasks.map(\.id)) == ["t3", "job"])
      #expect(fixture.store.view.task("job")?.nodeID == nil, "it keeps its slot, or another would do the same again")
      #expect(fixture.store.view.cluster?.removedKeys == ["k1", "k2"])
      try await Self.remove(fixture, "w1", force: true, request: "r1")
      #expect(fixture.store.view.index == index + 1, "asked again because the answer was lost")
      #expect(await failure { try await Self.remove(fixture, "w1", request: "r2") }?.code == .notFound)
    }
  }

  @Test func removingAManagerIsReportedAsUnderWayUntilTheManagerHasLeftRaft() async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      var second = ClusterNode(id: "m2", roles: [.manager], description: NodeDescription(hostname: "m2"))
      second.memberID = 2
      let manager = second
      try await fixture.store.update { try $0.put(manager) }
      func remove() async throws -> Bool {
        try await fixture.client.call {
          try await $0.removeNode(.with { ($0.id, $0.force, $0.requestID) = ("m2", true, "r1") })
        }.underWay
      }
      #expect(try await remove())
      #expect(fixture.store.view.node("m2")?.leaving == true)
      #expect(try await remove(), "asked again because the answer was lost")
      try await fixture.store.update { transaction in
        if let node = transaction.view.node("m2") { try NodeRemoval.removeNode(node, in: &transaction) }
      }
      #expect(try await !remove())
    }
  }

  /// Each departure is checked against a state in which the other manager stays.
  @Test(arguments: [true, false]) func onlyOneOfTwoManagersCanLeaveAtTheSameTime(_ isRemoved: Bool) async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      var second = ClusterNode(id: "m2", roles: [.manager], description: NodeDescription(hostname: "m2"))
      second.memberID = 2
      let manager = second
      try await fixture.store.update { try $0.put(manager) }
      fixture.log.closeGate()
      var both = RaftOverview.alone
      both.configuration = ConfigurationState(voters: [1, 2])
      let refusals = try await APIFixture.withServer(fixture.store, fixture.log, overview: both) { client in
        await withTaskGroup(of: String?.self) { group in
          for id in ["m1", "m2"] {
            group.addTask {
              await failure {
                if isRemoved {
                  _ = try await client.call { try await $0.removeNode(.with { ($0.id, $0.force) = (id, true) }) }
                } else {
                  _ = try await client.call {
                    try await $0.changeNodeRole(.with { ($0.id, $0.role, $0.force) = (id, .worker, true) })
                  }
                }
              }?.message
            }
          }
          while fixture.log.waiting < 2 { await Task.yield() }
          fixture.log.openGate()
          return await group.reduce(into: []) { $0.append($1) }.compactMap { $0 }
        }
      }
      #expect(refusals.count == 1 && refusals.first?.contains("is the only manager") == true, "\(refusals)")
      #expect(fixture.store.view.nodes.count { $0.isLastingManager } == 1)
    }
  }

  /// A deposed leader would count the other managers as lost, because they now answer the new leader.
  @Test func removingAManagerFailsIfTheLeaderIsDeposedWhileCheckingTheQuorum() async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      var overview = RaftOverview.alone
      (overview.isLeader, overview.leader, overview.configuration) = (false, 2, ConfigurationState(voters: [1, 2, 3]))
      overview.lost = [2, 3]
      try await APIFixture.withServer(fixture.store, fixture.log, overview: overview) { client in
        let refusal = await failure { _ = try await client.call { try await $0.removeNode(.with { $0.id = "m1" }) } }
        #expect(refusal?.code == .unavailable)
      }
      #expect(fixture.store.view.node("m1")?.leaving == false)
    }
  }

  @Test func aSessionIsRefusedWhenTheRoleChangedAfterTheCertificateWasChecked() async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      let worker = try #require(fixture.store.view.node("w1"))
      let dispatcher = Dispatcher(store: fixture.store, logger: APIFixture.logger)
      let refusal = await failure { _ = try await dispatcher.openSession(node: worker, isManager: true) }
      #expect(refusal?.message.contains("has another role now") == true)
      _ = try await dispatcher.openSession(node: worker, isManager: false)
    }
  }

  @Test func aRoleChangeOrUpgradeMarksTheNodeAsExpectedToRestart() async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      func reason() -> OrderedRestart.Reason? { fixture.store.view.node("w1")?.orderedRestart?.reason }
      for upgrading in [true, false] {
        let request = Warren_V1_UpdateNodeRequest.with {
          $0.id = "w1"
          $0.upgrading = upgrading
        }
        _ = try await fixture.client.call { try await $0.updateNode(request) }
        #expect(reason() == (upgrading ? .upgrade : nil))
      }
      for role in [Warren_V1_Role.worker, .manager] {
        let request = Warren_V1_ChangeNodeRoleRequest.with {
          $0.id = "w1"
          $0.role = role
        }
        _ = try await fixture.client.call { try await $0.changeNodeRole(request) }
        #expect(reason() == (role == .manager ? .roleChange : nil))
      }
    }
  }

  @Test func aRemovedNodeCannotReturnByOpeningASession() async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      let worker = try #require(fixture.store.view.node("w1"))
      try await Self.remove(fixture, "w1", force: true)
      let dispatcher = Dispatcher(store: fixture.store, logger: APIFixture.logger)
      #expect(
        await failure { _ = try await dispatcher.openSession(node: worker) }?.message.contains("was removed") == true)
      // The dispatcher does not know the keys of a remote worker.
      var keyless = worker
      keyless.keys = []
      let elsewhere = keyless
      #expect(
        await failure { _ = try await dispatcher.openSession(node: elsewhere, isHere: false) }?.message.contains(
          "was removed") == true)
      #expect(fixture.store.view.node("w1") == nil)
    }
  }

  @Test func aPromotedNodeGetsANewRaftIDAndKeepsItAfterDemotionUntilRemovedFromRaft() async throws {
    try await APIFixture.run { fixture in
      try await Self.put(fixture)
      func change(_ id: String, _ role: Warren_V1_Role) async throws -> ClusterNode {
        let answer = try await fixture.client.call {
          try await $0.changeNodeRole(.with { ($0.id, $0.role) = (id, role) })
        }
        return try ClusterNode(wire: answer.node)
      }
      let promoted = try await change("w1", .manager)
      #expect(
        promoted.roles == [.manager, .worker] && promoted.memberID == 5 && fixture.store.view.cluster?.lastMemberID == 5
      )
      #expect(try await change("w1", .manager).memberID == 5, "done twice, it is the same")
      let demoted = try await change("w1", .worker)
      #expect(demoted.roles == [.worker] && demoted.memberID == 5, "until it is no member of Raft")
      #expect(await failure { _ = try await change("w1", .manager) }?.message.contains("still being taken out") == true)
      #expect(await failure { _ = try await change("m1", .worker) }?.message.contains("only manager") == true)
      #expect(await failure { _ = try await change("w1", .unspecified) }?.code == .invalidArgument)
      #expect(await failure { _ = try await change("nope", .worker) }?.code == .notFound)
    }
  }
}
