import ClusterModel
import DataRules
import Testing

@testable import ClusterStore
@testable import ManagerTestKit
@testable import NodeMembership
@testable import Orchestration
@testable import Stacks

/// The head office n1, and a site of n2 and n5.
struct ReturningNodeTests {
  private var stacks: StackFixture
  private var view: StoreView { stacks.view }
  private var now: Timestamp { stacks.cluster.now }

  init() throws {
    stacks = try StackFixture()
    for id: NodeID in ["n2", "n5"] { try stacks.addWorker(id) }
  }

  private static func shop(image: String = "app:1", _ change: (inout ServiceSpec) -> Void = { _ in }) -> ServiceSpec {
    StackFixture.service("shop", image: image) {
      $0.mode = .replicated(replicas: 2)
      $0.task.placement.constraints = ["node.id!=n1"]
      change(&$0)
    }
  }

  private mutating func lose(_ id: NodeID) throws {
    try stacks.cluster.loseNode(id, stored: true)
    try stacks.cluster.work()
  }

  /// Registers the node as `Dispatcher` does.
  private mutating func bringBack(_ id: NodeID) throws {
    let stored = try #require(view.node(id))
    let others = ReturningNodes.expected(with: stored, among: view.nodes, tasks: view.tasks(onNode:), ties: view.ties)
    let node = ReturningNodes.noteReturn(of: NodeRegistration.arrived(stored, stored: stored), stored: stored, now: now)
    try stacks.cluster.update { for node in [node] + others { try $0.put(node) } }
    try stacks.cluster.work()
  }

  private func places(of name: String = "shop") throws -> [NodeID] {
    try stacks.runningTasks(of: name).compactMap(\.nodeID).sorted()
  }

  private mutating func respread(after seconds: Int) throws {
    try stacks.cluster.advance(.seconds(seconds))
    try stacks.cluster.update { [now] in try Respreading.moveOne(now: now, in: &$0) }
    try stacks.cluster.work()
  }

  /// Leaves both replicas on n2, and n5 back.
  private mutating func crowd(_ spec: ServiceSpec = shop()) throws {
    try stacks.deploy(.init(services: [spec]))
    try lose("n5")
    try stacks.settle()
    try bringBack("n5")
    try stacks.settle()
    try #require(try places() == ["n2", "n2"])
  }

  /// Lets the task exit and wait for its restart this many times.
  private mutating func crash(_ id: TaskID, times: Int) throws {
    for _ in 0..<times {
      let task = try #require(view.task(id))
      var status = TaskStatus(state: .waiting, since: now)
      status.attempt = task.status.attempt + 1
      status.lastExit = ExitStatus(code: 1, reason: "exited with 1", at: now)
      try stacks.cluster.report(task, status, from: try #require(task.nodeID))
      try stacks.cluster.work()
    }
  }

  @Test(arguments: [["n2", "n5"], ["n5", "n2"]] as [[NodeID]])
  mutating func nodesThatVanishedTogetherKeepTheirTasks(order: [NodeID]) throws {
    try stacks.deploy(.init(services: [Self.shop()]))
    let before = try stacks.runningTasks(of: "shop").map(\.id).sorted()
    for id: NodeID in ["n2", "n5"] {
      try lose(id)
      try stacks.cluster.advance(.seconds(2))
    }
    try stacks.cluster.advance(.seconds(45))
    for id in order {
      try bringBack(id)
      try stacks.settle()
    }
    #expect(try stacks.runningTasks(of: "shop").map(\.id).sorted() == before)
  }

  @Test mutating func anUpdateThatWasMadeWhileTheSiteWasOfflineKeepsItsOrder() throws {
    try stacks.deploy(.init(services: [Self.shop { $0.update.order = .startFirst }]))
    let before = try stacks.runningTasks(of: "shop").map(\.id)
    for id: NodeID in ["n2", "n5"] { try stacks.cluster.loseNode(id, stored: true) }
    try stacks.deploy(.init(services: [Self.shop(image: "app:2-broken") { $0.update.order = .startFirst }]))
    for id: NodeID in ["n2", "n5"] { try bringBack(id) }
    try stacks.settle()
    #expect(try stacks.service("shop").rollout?.state == .paused)
    #expect(before.allSatisfy { view.task($0)?.isMeantToRun == true })
  }

  @Test mutating func aNodeThatWasLostEarlierIsNotExpected() throws {
    try stacks.deploy(.init(services: [Self.shop()]))
    try lose("n5")
    try stacks.cluster.advance(.seconds(60))
    try lose("n2")
    try bringBack("n2")
    #expect(view.node("n5")?.state == .down)
  }

  @Test mutating func replicasSpreadThreeMinutesAfterTheReturnAndLaterAfterAFlap() throws {
    try crowd()
    try respread(after: 150)
    #expect(try !stacks.service("shop").isRolling)
    try lose("n5")
    try bringBack("n5")
    try respread(after: 350)
    #expect(try !stacks.service("shop").isRolling)
    try respread(after: 10)
    #expect(try stacks.service("shop").rollout?.message == "shop.2 moves, because all replicas share node n2")
    try stacks.settle()
    #expect(try places() == ["n2", "n5"])
    #expect(try !stacks.service("shop").isRolling)
  }

  @Test mutating func nothingMovesWithTheSettingOffOrOnlyToLevelLoad() throws {
    try crowd()
    var cluster = try #require(view.cluster)
    cluster.rebalancesAutomatically = false
    try stacks.cluster.update { try $0.put(cluster) }
    try respread(after: 200)
    #expect(try !stacks.service("shop").isRolling)

    self = try Self()
    try stacks.deploy(.init(services: [StackFixture.service("shop") { $0.mode = .replicated(replicas: 6) }]))
    try lose("n5")
    try stacks.settle()
    try bringBack("n5")
    try respread(after: 200)
    #expect(try !stacks.service("shop").isRolling)
  }

  @Test(arguments: [UpdatePolicy.Order.startFirst, .stopFirst])
  mutating func aFailedMovePausesNothingAndIsNotRepeated(order: UpdatePolicy.Order) throws {
    try crowd(Self.shop { $0.update.order = order })
    try respread(after: 200)
    for task in view.tasks where !task.isMeantToRun && !task.status.state.isTerminal {
      try stacks.cluster.report(task, TaskStatus(state: .shutdown, since: now), from: "n2")
      try stacks.cluster.work()
    }
    let moved = view.tasks(onNode: "n5").filter(\.isMeantToRun)
    try crash(try #require(moved.first).id, times: 1)
    try stacks.settle()
    let rollout = try #require(try stacks.service("shop").rollout)
    #expect(rollout.state == .completed && rollout.message.contains("given up"))
    #expect(try places() == ["n2", "n2"])
    #expect(try stacks.runningTasks(of: "shop").allSatisfy { $0.revision == rollout.to && $0.status.isUp })
    try respread(after: 200)
    #expect(try !stacks.service("shop").isRolling)
  }

  @Test mutating func aCrashingTaskTriesOneOtherNode() throws {
    try stacks.deploy(.init(services: [StackFixture.service("api")]))
    let first = try #require(try stacks.runningTasks(of: "api").first)
    try crash(first.id, times: 4)
    #expect(view.task(first.id)?.isMeantToRun == true)
    try crash(first.id, times: 1)
    try stacks.settle()
    let second = try #require(try stacks.runningTasks(of: "api").first)
    #expect(second.nodeID != first.nodeID && second.crashes?.count == 5)
    try crash(second.id, times: 8)
    #expect(view.task(second.id)?.isMeantToRun == true)
  }

  @Test(arguments: [ServiceSpec.Mode.replicated(replicas: 2), .global])
  mutating func anOfflineSiteFailsOnlyADeployThatChangesIt(mode: ServiceSpec.Mode) throws {
    func shop(_ image: String) -> ServiceSpec { Self.shop(image: image) { $0.mode = mode } }
    func office(_ image: String) -> ServiceSpec {
      StackFixture.service("office", image: image) { $0.task.placement.constraints = ["node.id==n1"] }
    }
    func verdict() -> DeployVerdict {
      DeployVerdict(of: view.services.map(\.id), in: view, since: now, now: now + .seconds(6), waitsForNodes: true)
    }
    try stacks.deploy(.init(services: [shop("app:1"), office("app:1")]))
    for id: NodeID in ["n2", "n5"] { try stacks.cluster.loseNode(id, stored: true) }
    try stacks.deploy(.init(services: [shop("app:1"), office("app:2")]))
    #expect(verdict().failures.isEmpty && verdict().waiting.isEmpty)
    #expect(verdict().notes.joined().contains("shop: nodes n2, n5 are down"))
    try stacks.deploy(.init(services: [shop("app:2"), office("app:2")]))
    #expect(verdict().failures.first?.message.contains("gets the change when it returns") == true)
  }
}
