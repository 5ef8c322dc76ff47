import ClusterModel
import Testing
import WarrenProto

@testable import Machines

@Suite struct UpgradeProgressTests {
  private var progress: UpgradeProgress

  init() {
    let nodes = ["a-worker", "b", "c", "d"].map { name in
      var node = ClusterNode(
        id: NodeID(name), roles: [name.count == 1 ? .manager : .worker], description: NodeDescription(hostname: name))
      node.state = .ready
      return node
    }
    progress = UpgradeProgress(nodes: nodes, info: .with { $0.leaderID = "b" })
  }

  @Test func anUpgradeRestartsFollowersThenTheLeaderThenWorkers() {
    #expect(progress.order(of: ["a-worker", "b", "c", "d"]).map(\.id) == ["c", "d", "b", "a-worker"])
    #expect(progress.order(of: ["b"]).map(\.id) == ["b"])
  }

  @Test mutating func anUpgradeRestartsNoNodeWhileAnotherIsUnhealthy() {
    #expect(progress.obstacle == nil)
    progress.info.servers = [.with { $0.id = "c" }]
    #expect(progress.obstacle == "manager c does not answer")
    progress.nodes[0].state = .down
    #expect(progress.obstacle == "node a-worker is down")
    #expect(progress.onlyCasualty == nil)
  }

  @Test mutating func anUpgradeCanSkipADownWorkerButNotADownManager() {
    progress.nodes[0].state = .down
    #expect(progress.absentWorkers.map(\.id) == ["a-worker"] && progress.without(["a-worker"]).obstacle == nil)
    progress.nodes[0].orderedRestart = OrderedRestart(.upgrade, orderedAt: .epoch)
    progress.nodes[1].state = .down
    #expect(progress.absentWorkers.map(\.id) == ["a-worker"])
  }

  @Test mutating func aHalfUpgradedNodeIsUpgradedFirstEvenIfItLooksReady() {
    progress.nodes[3].orderedRestart = OrderedRestart(.upgrade, orderedAt: .epoch)
    progress.info.servers = [.with { $0.id = "d" }]
    #expect(progress.onlyCasualty?.id == "d")
    #expect(progress.order(of: ["b", "c", "d"]).map(\.id) == ["d", "c", "b"])
  }

  @Test mutating func theOnlyNodeThatIsDownIsUpgradedFirst() {
    progress.nodes[3].state = .down
    progress.info.servers = [.with { $0.id = "d" }]
    #expect(progress.onlyCasualty?.id == "d")
    #expect(progress.order(of: ["b", "c", "d"]).map(\.id) == ["d", "c", "b"])
  }
}
