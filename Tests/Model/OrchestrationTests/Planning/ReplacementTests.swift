import ClusterModel
import Testing

@testable import ManagerTestKit
@testable import Orchestration

@Suite struct ReplacementTests {
  @Test func aRejectedTaskIsReplacedAfterASecond() {
    var cluster = PlanFixture()
    let rejected = cluster.add(slot: 1, .rejected, createdAt: 1000)
    let waiting = cluster.plan()
    #expect(waiting.isEmpty)
    #expect(waiting.wakeAt == Timestamp(seconds: 1001))
    cluster.now = Timestamp(seconds: 1001)
    _ = cluster.plan()
    #expect(cluster.task(rejected)?.desiredState == .shutdown)
    #expect(cluster.summary.contains("1:running:pending"))
  }

  /// While containerd does not answer, the worker can neither start the task nor confirm that it has stopped.
  @Test func aTaskStuckOnAnUnresponsiveRuntimeIsReplaced() {
    var cluster = PlanFixture(nodes: 2)
    cluster.service.spec.mode = .replicated(replicas: 2)
    let (stuck, runs) = (cluster.add(slot: 1, .preparing), cluster.add(slot: 2, .running))
    #expect(cluster.plan().isEmpty)
    (cluster.nodes[0].runtimeProblem, cluster.nodes[0].meta.updatedAt) = ("containerd does not answer", cluster.now)
    #expect(cluster.plan().wakeAt == cluster.now + .seconds(30), "it may just be starting again")
    cluster.now = cluster.now + .seconds(30)
    _ = cluster.plan()
    #expect(cluster.task(stuck)?.desiredState == .shutdown && cluster.task(runs)?.desiredState == .running)
    #expect(cluster.summary == ["1:running:pending", "1:shutdown:preparing", "2:running:running"])
  }

  @Test func aTaskWaitingForAMissingDeviceMovesToANodeWithThatDevice() {
    var cluster = PlanFixture(nodes: 2)
    cluster.service.spec.task.container.devices = ["/dev/dri"]
    for index in cluster.nodes.indices { cluster.nodes[index].description.devices = NodeDevices() }
    cluster.nodes[0].meta.updatedAt = cluster.now
    let waiting = cluster.add(slot: 1, .preparing)
    cluster.now = cluster.now + .seconds(30)
    #expect(cluster.plan().isEmpty)
    cluster.nodes[1].description.devices?.paths = ["/dev/dri/card0"]
    _ = cluster.plan()
    #expect(cluster.task(waiting)?.desiredState == .shutdown)
  }

  /// The stuck task stops only when containerd answers again, which may be days later.
  @Test(arguments: [UpdatePolicy.Strategy.rolling, .blueGreen(keep: .zero)])
  func aStuckTaskDoesNotBlockALaterRollout(_ strategy: UpdatePolicy.Strategy) throws {
    var web = try RolloutFixture(replicas: 1, nodes: 2) { $0.update.strategy = strategy }
    let stuck = try #require(web.wanted.first)
    var node = try #require(stuck.nodeID.flatMap(web.cluster.view.node))
    var status = stuck.status
    (status.attempt, status.state) = (1, .preparing)
    try web.cluster.report(stuck, status, from: node.id)
    node.runtimeProblem = "containerd does not answer"
    try web.cluster.update { try $0.put(node) }
    try web.cluster.work()
    func goOn() throws {
      for _ in 0..<40 {
        try web.advance(.seconds(1))
        try web.obey(except: stuck.id)
      }
    }
    try goOn()
    #expect(web.serving == ["1@1"])
    try web.update()
    try goOn()
    if web.rollout?.state == .staged { try web.change { try $0.promoteRollout(at: $1) } }
    try goOn()
    #expect(web.rollout?.state == .completed && web.serving == ["1@2"])
    #expect(web.tasks.first { $0.id == stuck.id }?.status.state == .preparing)
  }

  @Test func aStuckTaskStaysIfNoOtherNodeCanRunIt() {
    var cluster = PlanFixture(nodes: 2)
    cluster.add(slot: 1, .preparing)
    for node in 0..<2 { cluster.nodes[node].runtimeProblem = "containerd does not answer" }
    #expect(cluster.plan().isEmpty)
  }

  @Test func aRejectedTaskWithAFutureTimestampIsReplacedWithoutBackoff() {
    var cluster = PlanFixture()
    let rejected = cluster.add(slot: 1, .rejected, createdAt: 5000)
    _ = cluster.plan()
    #expect(cluster.task(rejected)?.desiredState == .shutdown)
  }

  /// Collects the delays, in seconds, between the replacements of a task that is always rejected.
  @Test func theRetryDelayAfterRejectionsGrowsToAMinute() {
    var cluster = PlanFixture()
    cluster.add(slot: 1, .rejected, createdAt: 1000)
    var waits: [Int64] = []
    for round in 0..<9 {
      guard let wakeAt = cluster.plan().wakeAt else { break }
      waits.append((wakeAt - cluster.now).components.seconds)
      cluster.now = wakeAt
      _ = cluster.plan()
      for index in cluster.tasks.indices where cluster.tasks[index].status.state == .pending {
        cluster.tasks[index].id = TaskID("r\(round)")
        cluster.tasks[index].nodeID = "n1"
        cluster.tasks[index].meta = Meta(version: 1, createdAt: cluster.now)
        cluster.tasks[index].status = TaskStatus(state: .rejected, since: cluster.now)
      }
    }
    #expect(waits == [1, 2, 4, 8, 16, 32, 60, 60, 60])
    #expect(cluster.tasks.count == 1 + ServicePlanner.historyLimit)
  }

  @Test func anOldRejectionDoesNotIncreaseTheBackoff() {
    var cluster = PlanFixture()
    cluster.add(slot: 1, .rejected, desired: .shutdown, createdAt: 100)
    cluster.add(slot: 1, .rejected, createdAt: 1000)
    #expect(cluster.plan().wakeAt == Timestamp(seconds: 1001))
  }

  @Test func tasksMoveOffADownNodeIfAnotherNodeFits() {
    var cluster = PlanFixture(nodes: 2)
    let lost = cluster.add(slot: 1, .running)
    cluster.nodes[0].state = .down
    _ = cluster.plan()
    #expect(cluster.summary.sorted() == ["1:running:pending", "1:running:running"], "it may run on")
    cluster.place("new1", on: "n2", .running)
    _ = cluster.plan()
    #expect(cluster.task(lost)?.status.state == .orphaned)
    #expect(cluster.task(lost)?.status.message == "node n1 is down")
    #expect(cluster.summary.sorted() == ["1:running:running", "1:shutdown:orphaned"])
  }

  @Test(arguments: [TaskState.pending, .preparing])
  func aTaskIsKeptIfItsNodeRecoversBeforeTheReplacementRuns(_ successor: TaskState) {
    var cluster = PlanFixture(nodes: 3)
    let task = cluster.add(slot: 1, .running)
    cluster.nodes[0].state = .down
    _ = cluster.plan()
    if successor != .pending { cluster.place("new1", on: "n2", successor) }
    // The replacement is kept even if the other nodes go down too.
    for node in 1...2 { cluster.nodes[node].state = .down }
    #expect(cluster.plan().isEmpty)
    for node in 0...2 { cluster.nodes[node].state = .ready }
    _ = cluster.plan()
    #expect(cluster.task(task)?.desiredState == .running)
    #expect(cluster.task("new1")?.desiredState != .running)
  }

  @Test func aServingReplacementIsPreferredToAnUnreadyOriginal() throws {
    var cluster = PlanFixture(nodes: 2)
    let back = cluster.add(slot: 1, .running)
    let serving = cluster.add(slot: 1, .running, on: "n2")
    let index = try #require(cluster.tasks.firstIndex { $0.id == back })
    cluster.tasks[index].status.health = TaskHealth(state: .starting, isReady: false)
    _ = cluster.plan()
    #expect(cluster.tasks.filter { $0.desiredState == .running }.map(\.id) == [serving])
  }

  @Test func scalingDownRemovesTheSlotOnADownNodeFirst() {
    var cluster = PlanFixture(nodes: 2, mode: .replicated(replicas: 1))
    cluster.add(slot: 1, .running)
    let other = cluster.add(slot: 2, .running, on: "n2")
    cluster.nodes[0].state = .down
    _ = cluster.plan()
    #expect(cluster.tasks.filter { $0.desiredState == .running }.map(\.id) == [other])
  }

  @Test(arguments: ["alone", "drained", "constraint", "manager"])
  func tasksWaitForTheirDownNodeIfNoOtherNodeFits(_ why: String) {
    var cluster = PlanFixture(nodes: why == "alone" ? 1 : 2)
    switch why {
    case "drained": cluster.nodes[1].availability = .drain
    case "constraint": cluster.service.spec.task.placement.constraints = ["node.id==n1"]
    case "manager": cluster.nodes[1].roles = [.manager]
    default: break
    }
    cluster.add(slot: 1, .running)
    cluster.nodes[0].state = .down
    #expect(cluster.plan().isEmpty)
  }

  @Test func tasksOfARemovedNodeAreReplaced() {
    var cluster = PlanFixture(nodes: 1)
    let lost = cluster.add(slot: 1, .running, on: "n9")
    let failed = cluster.add(slot: 1, .shutdown, on: "n9", desired: .shutdown)
    _ = cluster.plan()
    #expect(cluster.task(lost)?.status.state == .orphaned)
    #expect(cluster.task(failed)?.status.state == .shutdown, "history stays")
    #expect(cluster.summary.contains("1:running:pending"))
  }

  @Test(arguments: [true, false])
  func aTaskOnADownOrRemovedNodeIsDeletedWithoutWaitingForTheWorker(_ removed: Bool) {
    var cluster = PlanFixture(nodes: 1, mode: .replicated(replicas: 0))
    let task = cluster.add(slot: 1, .running, on: removed ? "n9" : "n1", desired: .remove)
    cluster.nodes[0].state = .down
    #expect(cluster.plan().removals.map(\.id) == [task])
  }

  @Test func aDrainMovesTasks() {
    var cluster = PlanFixture(nodes: 2)
    let task = cluster.add(slot: 1, .running)
    cluster.nodes[0].availability = .drain
    _ = cluster.plan()
    #expect(cluster.task(task)?.desiredState == .shutdown)
    #expect(cluster.summary.count == 1, "the next one starts when this one has stopped")
  }

  @Test func removingARequiredNodeLabelMovesTasks() {
    var cluster = PlanFixture(nodes: 1)
    cluster.service.spec.task.placement.constraints = ["node.labels.zone==a"]
    cluster.nodes[0].labels = ["zone": "a"]
    let task = cluster.add(slot: 1, .running)
    #expect(cluster.plan().isEmpty)
    cluster.nodes[0].labels = [:]
    _ = cluster.plan()
    #expect(cluster.task(task)?.desiredState == .shutdown)
  }
}
