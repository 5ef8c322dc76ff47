import ClusterModel
import ClusterStore
import Testing

@testable import ManagerTestKit
@testable import Orchestration

/// A worker that is older than the previous release keeps its tasks, and gets no new one.
@Suite struct OutdatedWorkerTests {
  @Test func aPendingTaskNamesTheNodesToUpgrade() {
    var nodes = (["n1", "n2"] as [NodeID]).map { PlanFixture.node($0) }
    for index in nodes.indices { nodes[index].description.featureLevel = .outdated }
    let task = ClusterTask(
      id: "t", serviceID: "s", serviceName: "s", slot: 1, revision: 1,
      spec: TaskSpec(container: ContainerSpec(image: "nginx")))
    let pending = Scheduler.schedule([task], nodes: nodes, now: .epoch)
    #expect(pending.map(\.nodeID) == [nil])
    #expect(pending.first?.status.message == "2 nodes: older than 0.8.0 (upgrade Warren on n1, n2)")
    nodes[1].description.featureLevel = .previous
    #expect(Scheduler.schedule(pending, nodes: nodes, now: .epoch).map(\.nodeID) == ["n2"])
  }

  @Test(arguments: [UpdatePolicy.Order.stopFirst, .startFirst], [false, true])
  func anUpdateWaitsBeforeItStopsATaskThere(_ order: UpdatePolicy.Order, isGlobal: Bool) throws {
    var fixture = try RolloutFixture(replicas: 3) {
      $0.update.order = order
      if isGlobal { $0.mode = .global }
    }
    let kept = try #require(fixture.wanted.first { $0.nodeID == "m1" })
    try fixture.announce("m1", .outdated)
    try fixture.update()
    try fixture.pass(seconds: 120)
    #expect(fixture.wanted.filter { $0.revision == 1 }.map(\.id) == [kept.id])
    #expect(fixture.serving.count == 3 && fixture.rollout?.state == .running)

    try fixture.announce("m1", .current)
    try fixture.finish()
    #expect(fixture.rollout?.state == .completed && fixture.wanted.map(\.revision) == [2, 2, 2])
  }

  @Test func aGlobalTaskThatAnUpdateSkippedKeepsRunningWhenItsNodeReturns() throws {
    var fixture = try RolloutFixture { $0.mode = .global }
    let kept = try #require(fixture.wanted.first { $0.nodeID == "m1" })
    try fixture.cluster.loseNode("m1", stored: true)
    try fixture.update()
    try fixture.finish()
    #expect(fixture.rollout?.state == .completed)

    try fixture.announce("m1", .outdated)
    try fixture.pass(seconds: 60)
    #expect(fixture.wanted.filter { $0.nodeID == "m1" }.map(\.id) == [kept.id])
    try fixture.announce("m1", .current)
    try fixture.pass(seconds: 60)
    #expect(fixture.wanted.map(\.revision) == [2, 2, 2])
  }

  @Test(arguments: [true, false]) func aWaitingUpdateLeavesATaskThatHasNoOtherNodeWhileItsLinkIsAway(hasData: Bool)
    throws
  {
    var fixture = try RolloutFixture(replicas: 1) {
      if hasData {
        $0.task.container.mounts = [Mount(kind: .volume, source: "rows", target: "/d")]
      } else {
        $0.task.placement.constraints = ["node.id==m1"]
      }
    }
    let task = try #require(fixture.wanted.first)
    let node = try #require(task.nodeID)
    try fixture.announce(node, .outdated)
    try fixture.update()
    try fixture.cluster.loseNode(node, stored: true)
    try fixture.pass(seconds: 30)
    try fixture.announce(node, .outdated)
    try fixture.pass(seconds: 5)
    #expect(fixture.wanted.map(\.id) == [task.id])
  }

  @Test func aStoppedTaskStartsAgainWhileItsUpdateWaits() throws {
    var fixture = try RolloutFixture(replicas: 1, nodes: 1)
    try fixture.announce("m1", .outdated)
    try fixture.update()
    for action in [ServiceControl.Action.stop, .start] {
      try fixture.change { service, _ in service.request(action, grace: nil, signal: "") }
      try fixture.pass(seconds: 2)
      #expect(fixture.wanted.map(\.control.isStopped) == [action == .stop])
    }
  }

  @Test func aSilentOutdatedWorkerLosesItsTasksLikeAnyOther() throws {
    var fixture = try RolloutFixture(replicas: 3)
    try fixture.announce("m1", .outdated)
    try fixture.cluster.loseNode("m1", stored: true)
    try fixture.pass(seconds: 30)
    #expect(fixture.serving.count == 3 && fixture.wanted.allSatisfy { $0.nodeID != "m1" })
  }

  @Test func aLostTaskIsNotGivenUpForANodeThatCannotStartIt() throws {
    var fixture = try RolloutFixture(replicas: 1, nodes: 2)
    let task = try #require(fixture.wanted.first)
    let node = try #require(task.nodeID)
    try fixture.announce(node == "m1" ? "m2" : "m1", .outdated)
    try fixture.cluster.loseNode(node, stored: true)
    try fixture.pass(seconds: 30)
    #expect(fixture.wanted.map(\.id) == [task.id])
  }

  @Test func aRebalanceMovesNoTaskFromOrToAnOutdatedWorker() throws {
    var fixture = try RolloutFixture(replicas: 4, nodes: 1)
    try fixture.cluster.addNode("m2")
    func moves() -> Int {
      let view = fixture.cluster.view
      return Rebalancer.moves(
        services: Array(view.services), tasks: Array(view.tasks), nodes: Array(view.nodes), singleReplicas: false,
        now: fixture.cluster.now
      ).count
    }
    #expect(moves() == 2)
    for node: NodeID in ["m1", "m2"] {
      try fixture.announce(node, .outdated)
      #expect(moves() == 0)
      try fixture.announce(node, .current)
    }
  }
}

extension RolloutFixture {
  fileprivate mutating func announce(_ id: NodeID, _ level: FeatureLevel) throws {
    var node = try #require(cluster.view.node(id))
    node.description.featureLevel = level
    node.state = .ready
    cluster.alive.insert(id)
    try cluster.update { try $0.put(node) }
  }

  fileprivate mutating func pass(seconds: Int) throws {
    for _ in 0..<seconds {
      try settle()
      try advance(.seconds(1))
    }
  }
}
