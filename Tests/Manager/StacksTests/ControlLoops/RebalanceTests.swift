import ClusterModel
import ClusterStore
import Testing

@testable import ManagerTestKit
@testable import Stacks

@Suite struct RebalanceTests {
  private func rebalance(_ fixture: inout RolloutFixture) throws -> Int {
    let now = fixture.cluster.now
    return try fixture.cluster.update { try Rebalancing.rebalance(now: now, in: &$0).count }
  }

  @Test(arguments: [UpdatePolicy.Order.startFirst, .stopFirst])
  func aRebalanceMovesOnlySurplusTasksAndFollowsTheUpdatePolicy(_ order: UpdatePolicy.Order) throws {
    var fixture = try RolloutFixture(replicas: 6, nodes: 2) { $0.update.order = order }
    try fixture.update()
    try fixture.finish()
    #expect(
      Rebalancing.rebalanceNote(for: PlanFixture.node("m3"), now: fixture.cluster.now, in: fixture.cluster.view) != nil)
    try fixture.cluster.addNode("m3")
    let before = Set(fixture.wanted.map(\.id))
    #expect(try rebalance(&fixture) == 2)
    fixture.cluster.loseLeader()
    try fixture.finish { #expect($0.serving.count >= (order == .startFirst ? 6 : 5)) }
    #expect(Dictionary(grouping: fixture.wanted, by: \.nodeID).values.map(\.count) == [2, 2, 2])
    #expect(before.intersection(fixture.wanted.map(\.id)).count == 4)
    #expect(try rebalance(&fixture) == 0)
    try fixture.change { try $0.rollBack(to: nil, at: $1) }
    #expect(fixture.service.spec.task.container.image == "web:1")
  }

  @Test func aRebalanceMovesASingleReplicaServiceOnlyOnRequestAndWithoutDowntime() throws {
    var fixture = try RolloutFixture(replicas: 1, nodes: 1) {
      $0.task.container.options.keepsFiles = true
      $0.update.order = .stopFirst
    }
    var other = ClusterService(id: "other", spec: fixture.service.spec)
    other.spec.name = "other"
    try fixture.cluster.update { try $0.put(other) }
    try fixture.cluster.work()
    try fixture.cluster.addNode("m2")
    let now = fixture.cluster.now
    #expect(try rebalance(&fixture) == 0)
    #expect(Rebalancing.heldBack(now: now, in: fixture.cluster.view).map(\.name) == ["web.1"])
    _ = try fixture.cluster.update { try Rebalancing.rebalance(singleReplicas: true, now: now, in: &$0) }
    try fixture.finish { #expect(!$0.serving.isEmpty) }
    #expect(fixture.wanted.map(\.nodeID) == ["m2"])
  }

  @Test func aFailedRebalancePausesInsteadOfRollingBack() throws {
    var fixture = try RolloutFixture(replicas: 2, nodes: 1) { $0.update.failureAction = .rollback }
    try fixture.update()
    try fixture.finish()
    try fixture.cluster.addNode("m2")
    #expect(try rebalance(&fixture) == 1)
    try fixture.finish(bad: ["web:2"])
    #expect(fixture.rollout?.state == .paused && fixture.service.revision == 2)
  }

  @Test(arguments: [Mount(kind: .volume, target: "/data"), Mount(kind: .bind, source: "/srv", target: "/data")])
  func aRebalanceDoesNotMoveATaskWithData(_ mount: Mount) throws {
    var fixture = try RolloutFixture(replicas: 4, nodes: 1) { $0.task.container.mounts = [mount] }
    try fixture.cluster.addNode("m2")
    #expect(fixture.serving.count == 4)
    #expect(try rebalance(&fixture) == 0)
  }
}
