import ClusterModel
import ClusterStore
import Testing

@testable import ManagerTestKit
@testable import Stacks

@Suite struct RebootHandoverTests {
  private func announceReboot(_ fixture: inout RolloutFixture) throws {
    var node = try #require(fixture.cluster.view.node("m1"))
    node.orderedRestart = OrderedRestart(.reboot, orderedAt: fixture.cluster.now)
    try fixture.cluster.update { try $0.put(node) }
  }

  private func leavingTasks(_ fixture: RolloutFixture) throws -> Int {
    let view = fixture.cluster.view
    return try RebootHandover.leavingTasks(of: #require(view.node("m1")), now: fixture.cluster.now, in: view).count
  }

  @Test func beforeARebootASingleReplicaKeepsServingUntilItsReplacementIsReady() throws {
    var fixture = try RolloutFixture(replicas: 1, nodes: 2)
    try announceReboot(&fixture)
    #expect(try leavingTasks(fixture) == 1)
    for _ in 0..<3 {
      try fixture.advance(.seconds(3))
      #expect(!fixture.serving.isEmpty)
      try fixture.obey()
    }
    #expect(fixture.wanted.map(\.nodeID) == ["m2"])
    #expect(try leavingTasks(fixture) == 0)
  }

  @Test(arguments: ["host network", "host port", "runs once"])
  func aTaskTiedToItsNodeIsNotReplacedDuringAReboot(reason: String) throws {
    var fixture = try RolloutFixture(replicas: 1, nodes: 2) { spec in
      switch reason {
      case "host network": spec.task.network = .host
      case "host port": spec.task.ports = [PublishedPort(hostPort: 8092, containerPort: 80)]
      default:
        spec.task.container.options.keepsFiles = true
        spec.task.restart.condition = .none
      }
    }
    let before = fixture.wanted.map(\.id)
    try announceReboot(&fixture)
    #expect(try leavingTasks(fixture) == 0)
    var node = try #require(fixture.cluster.view.node("m1"))
    node.state = .down
    try fixture.cluster.update { try $0.put(node) }
    try fixture.advance(.seconds(5))
    #expect(fixture.wanted.map(\.id) == before)
  }

  @Test(arguments: [1, 2]) func aRebootDoesNotWaitForATaskThatFitsNoOtherNode(nodes: Int) throws {
    var fixture = try RolloutFixture(replicas: nodes, nodes: nodes) { $0.task.placement.maxPerNode = 1 }
    let before = fixture.wanted.map(\.id)
    try announceReboot(&fixture)
    // The reboot waits only as long as a proxy needs to switch to the other replica.
    #expect(try leavingTasks(fixture) == nodes - 1)
    try fixture.advance(.seconds(5))
    #expect(try leavingTasks(fixture) == 0)
    #expect(fixture.wanted.filter(\.status.isUp).map(\.id) == before)
  }
}
