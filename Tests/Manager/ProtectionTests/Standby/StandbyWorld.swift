import ClusterModel
import TestKit
import Testing

@testable import ClusterStore
@testable import Conditions
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Orchestration
@testable import Protection

/// The leader's real decisions about one standby group, and a model of its nodes, in virtual time.
final class StandbyWorld {
  /// The copy that a node really has.
  struct Copy {
    var replica: Replica
    let dataTime: Timestamp
    /// Whether the database had finished creating its files when the copy was made.
    let isUsable: Bool
  }

  private static let step = Duration.seconds(2)

  let site: StandbySite
  private(set) var copies: [NodeID: Copy] = [:]
  /// How long a node's first copy takes. Later ones take one step.
  var firstCopyTime = Duration.seconds(4)
  var isLinkBroken = false
  var readOnlyNodes: Set<NodeID> = []
  private var healthyAt: Timestamp
  private var transfer: (to: NodeID, copy: Copy)?
  private let clock = ManualClock()
  private let monitor = ReplicaMonitor()

  init() throws {
    site = try StandbySite()
    healthyAt = site.now
    startWriter(needing: .seconds(20))
  }

  var group: StandbyGroup? { site.group }
  var reports: [StandbyGroupID: ReplicaReport] { monitor.reports(of: site.view.standbyGroups, now: site.now) }

  /// What `status` lists for volumes.
  var conditions: [Condition] {
    var inputs = ConditionInputs(view: site.view, now: site.now)
    inputs.replicas = reports
    return StandbyConditions.find(inputs) + FailoverConditions.find(inputs).filter { $0.kind != "failed-over" }
  }

  /// Starts the writer on new data, which it needs this long to create.
  func startWriter(needing time: Duration) {
    healthyAt = site.now + time
    reportHealth()
  }

  func pass(_ time: Duration) throws {
    for _ in 0..<Int(time / Self.step) { try tick() }
  }

  func tick() throws {
    site.now = site.now + Self.step
    clock.advance(by: Self.step)
    reportHealth()
    let holders = [group?.standbyNode, group?.formerStandby]
    copies = copies.filter { holders.contains($0.key) || !site.view.isReady($0.key) }
    if let group { copy(group) }
    poll()
    try align(site)
    monitor.track(Array(site.view.standbyGroups))
  }

  func newLeader() { monitor.track([]) }

  func align(_ site: StandbySite) throws {
    try site.update { try StandbyWatch(reports: reports, now: site.now).apply(to: &$0) }
    try site.align()
  }

  func reading(on node: NodeID) -> ReplicaReading? { replica(on: node).map { ReplicaReading($0, askedAt: site.now) } }

  /// Models `volume failover --yes`, in this world's store or a copy of it.
  /// - Returns: the request, and the copy that becomes the data.
  @discardableResult
  func failOver(in site: StandbySite) throws -> (request: FailoverRequest, copy: Copy?) {
    let plan = try FailoverPlan(try #require(site.group), in: site.view)
    let request = try plan.request(with: reading(on: plan.target))
    let id = try site.update { try FailoverPlan.start(request, of: "rows", in: &$0) }
    let promoted = plan.volumes.map { PromotedData(old: $0, node: plan.target, dataID: "\($0.dataID)+", isFile: false) }
    let change = FailoverSwitch(id: id, group: plan.group, target: plan.target, promoted: promoted, now: site.now)
    try site.update { try change.apply(in: &$0) }
    try site.update { _ = try Operations.finish(id, error: nil, in: &$0) { _, _ in } }
    return (request, site === self.site ? copies.removeValue(forKey: plan.target) : copies[plan.target])
  }

  private func replica(on node: NodeID) -> Replica? {
    guard let copy = copies[node] else { return nil }
    var replica = copy.replica
    replica.age = site.now - copy.dataTime
    return replica
  }

  private func reportHealth() {
    guard let service = site.view.service("db") else { return }
    var task = ClusterTask(
      id: "db.1", serviceID: "db", serviceName: "db", slot: 1, revision: 1, spec: service.spec.task)
    task.nodeID = site.view.volume("rows")?.nodeID
    task.status.state = .running
    let isHealthy = site.now >= healthyAt
    task.status.health = TaskHealth(state: isHealthy ? .healthy : .starting, isReady: isHealthy)
    site.view.set(task)
  }

  private func canCopy(_ group: StandbyGroup) -> Bool {
    !isLinkBroken && site.view.isReady(group.primary) && site.view.isReady(group.standbyNode)
      && readOnlyNodes.isDisjoint(with: [group.primary, group.standbyNode].compactMap(\.self))
  }

  private func copy(_ group: StandbyGroup) {
    guard let target = group.standbyNode, canCopy(group) else { return transfer = nil }
    if let (to, copy) = transfer, to == target, copy.replica.generation == group.generation {
      guard copies[target] != nil || site.now - copy.dataTime >= firstCopyTime else { return }
      copies[target] = copy
      return transfer = nil
    }
    let last = copies[target].flatMap { $0.replica.generation == group.generation ? $0.dataTime : nil }
    guard last.map({ site.now - $0 >= group.policy.interval }) ?? true else { return }
    var replica = Replica(epoch: group.epoch, generation: group.generation)
    replica.dataIDs = Set(group.members.values)
    replica.isFenced = group.policy.failover.hasFence
    transfer = (target, Copy(replica: replica, dataTime: site.now, isUsable: site.now >= healthyAt))
  }

  private func poll() {
    guard let group else { return }
    for node in site.view.nodes.map(\.id) where site.view.isReady(node) {
      var status = ReplicaStatus(group: group.id.rawValue)
      status.replica = replica(on: node)
      status.problem = canCopy(group) ? "" : "failed"
      if readOnlyNodes.contains(node) { status.unwritableDataIDs = Set(group.members.values) }
      monitor.record([status], from: node, asked: Stopwatch(clock))
    }
  }
}
