import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Stacks

struct RunningAloneTests {
  private var site: ForecastSite
  private let task: ClusterTask

  /// A container with `restart: "no"` runs on a node that is then cut off.
  init() throws {
    site = try ForecastSite()
    let spec = ForecastSite.web { $0.task.restart.condition = .none }
    try site.stacks.commit(site.stacks.request(.init(services: [spec])))
    try site.stacks.cluster.work()
    task = try #require(try site.stacks.runningTasks(of: "web").first)
    let status = TaskStatus(state: .running, since: site.stacks.cluster.now)
    try site.stacks.cluster.report(task, status, from: try #require(task.nodeID))
    #expect(try site.effect(on: "web").summary == "stops: run")
    #expect(try site.effect(on: "web", isDrain: true).summary == "moves")
    try site.stacks.cluster.loseNode(try #require(task.nodeID), stored: true)
    try site.stacks.cluster.work()
  }

  private var otherNodes: [NodeID] {
    get throws { try site.stacks.runningTasks(of: "web").compactMap(\.nodeID).filter { $0 != task.nodeID } }
  }

  @Test mutating func neitherTimeNorAnUpdateStartsItASecondTime() throws {
    try site.stacks.cluster.advance(.seconds(3600))
    var service = try site.stacks.service("web")
    service.update(to: service.spec.task, force: true, at: site.stacks.cluster.now)
    try site.stacks.cluster.update { try $0.put(service) }
    try site.stacks.cluster.work()
    #expect(try otherNodes.isEmpty)
  }

  @Test mutating func neitherScalingNorADeletionForgetsIt() throws {
    for replicas in [0, 1] {
      var service = try site.stacks.service("web")
      service.spec.mode = .replicated(replicas: replicas)
      try site.stacks.cluster.update { try $0.put(service) }
      try site.stacks.cluster.work()
    }
    #expect(try otherNodes.isEmpty)
    let error = #expect(throws: WarrenError.self) {
      try UnconfirmedTasks.requireNone(toDelete: Array(site.view.services), in: site.view)
    }
    #expect(error?.message.contains("warren task stop \(task.id)") == true)
    try taskStopEndsTheWait()
  }

  @Test mutating func taskStopEndsTheWait() throws {
    let stored = try #require(site.view.task(task.id))
    let now = site.stacks.cluster.now
    try site.stacks.cluster.update { try RunEnd.endRun(stored, removing: false, now: now, in: &$0) }
    try site.stacks.cluster.work()
    #expect(try otherNodes.count == 1)
  }

  @Test mutating func theRemovalOfItsNodeEndsTheWait() throws {
    try site.stacks.cluster.removeNode(try #require(task.nodeID))
    try site.stacks.cluster.work()
    #expect(try otherNodes.count == 1)
  }
}
