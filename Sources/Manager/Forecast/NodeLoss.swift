import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import NodeMembership
import Orchestration
import Protection

/// The cluster before a node is lost or drained, and after the leader has done all that it would. Pure.
struct NodeLoss {
  let inputs: ForecastInputs
  let node: NodeID
  let isDrain: Bool
  /// Without a quorum there is no leader, so nothing is replaced and nothing fails over.
  let keepsQuorum: Bool
  private(set) var after: Simulation
  /// The services that the loss may change.
  private(set) var touched: Set<ServiceID>
  /// The services whose data has failed over, each with its group as it was before.
  private(set) var failedOver: [ServiceID: StandbyGroup] = [:]
  /// Why each other group of the node has not failed over.
  private(set) var failoverObstacles: [StandbyGroupID: String] = [:]
  /// The services whose own node is up, but gets a lease neither from a leader nor from its standby's node.
  private(set) var fenced: [ServiceID: StandbyGroup] = [:]

  /// The services that mount files which the node exports from its own disk.
  private(set) var unserved: [ServiceID: ClusterVolume] = [:]

  var before: StoreView { inputs.view }

  init(of stored: ClusterNode, isDrain: Bool = false, movesVolumes: Bool = false, _ inputs: ForecastInputs) throws {
    self.inputs = inputs
    self.isDrain = isDrain
    node = stored.id
    keepsQuorum = isDrain || inputs.view.nodes.keepsQuorum(without: node)
    after = Simulation(inputs.view, now: inputs.now)
    after.imageShortages = inputs.imageShortages
    touched = Set(inputs.view.tasks(onNode: node).filter(\.isMeantToRun).map(\.serviceID))
    if isDrain, movesVolumes { try moveVolumes() }
    if isDrain { try drain(stored) } else { try lose(stored) }
  }

  /// Each move's tasks start before the next move is planned, since they take room on their new node.
  private mutating func moveVolumes() throws {
    for volume in VolumeMoves.volumesToDrain(from: node, in: before) {
      guard try VolumeMoves.simulateMove(of: volume.id, from: node, now: inputs.now, in: &after.transaction) else {
        continue
      }
      try after.settle(touched.sorted())
    }
  }

  /// A drain first lets replacements start beside the old tasks, and stops what is left at its deadline.
  private mutating func drain(_ stored: ClusterNode) throws {
    var draining = stored
    draining.availability = .drain
    draining.drainedByAdministrator = true
    let deadline = inputs.now + .seconds(1)
    draining.drainDeadline = deadline
    try after.transaction.put(draining)
    try after.settle(touched.sorted())
    after.now = deadline
    try after.settle(touched.sorted())
  }

  /// Tasks without data move as soon as the node is down. A failover has to wait for a lease to end, so it comes later.
  private mutating func lose(_ stored: ClusterNode) throws {
    var lost = stored
    lost.orderedRestart = nil
    try after.transaction.put(NodeRegistration.wentAway(lost, silentFor: .zero, at: inputs.now))
    for record in before.volumes.filter({ $0.shared?.server == node }).sorted(on: \.id) {
      for service in DataGraph(before).services(using: [record]) { unserved[service.id] = record }
    }
    touched.formUnion(unserved.keys)
    guard keepsQuorum else { return fenceWriters() }
    try after.settle(touched.sorted())
    for group in before.standbyGroups.filter({ $0.primary == node && $0.move == nil }).sorted(on: \.id) {
      failoverObstacles[group.id] = failOver(group)
    }
    if !failedOver.isEmpty { try after.settle(touched.sorted()) }
    touched.formUnion(after.makingWay)
  }

  /// - Returns: why the group does not fail over, or nil.
  private mutating func failOver(_ group: StandbyGroup) -> String? {
    let standby = inputs.standbys[group.id] ?? .init()
    let obstacle = AutomaticFailover.simulate(
      group, replica: standby.replica, takesWrites: standby.takesWrites, now: inputs.now, in: &after.transaction)
    guard obstacle == nil, let target = group.standbyNode else { return obstacle }
    let services = users(of: group).map(\.service.id)
    for id in services { failedOver[id] = group }
    touched.formUnion(services)
    if !standby.hasImages { after.missingImages[target, default: []].formUnion(services) }
    return nil
  }

  private mutating func fenceWriters() {
    for group in before.standbyGroups where group.leaseTerms.isAutomatic && group.primary != node {
      guard !after.view.isReady(group.standbyNode) else { continue }
      for user in users(of: group) { fenced[user.service.id] = group }
    }
    touched.formUnion(fenced.keys)
  }

  private func users(of group: StandbyGroup) -> [DataGraph.User] {
    StandbyPlacement(before.volumes(of: group), in: before).users
  }

  /// The cluster at rest when the job's next run is due.
  func nextRun(of job: ClusterService) throws -> Simulation {
    var simulation = after
    guard var due = simulation.view.service(job.id) else { return simulation }
    for run in simulation.view.runs(ofService: job.id) where !run.status.state.isTerminal && run.isPlaced {
      if simulation.view.isReady(run.nodeID) { try simulation.report(.complete, of: run) }
      let timeout = (run.run?.timeout ?? .zero) + run.spec.container.stopGrace
      simulation.now = max(simulation.now, inputs.now + timeout + .seconds(1))
    }
    guard keepsQuorum else { return simulation }
    due.scheduleState.follow(due, now: inputs.now)
    due.scheduleState.nextRunAt = inputs.now
    try simulation.transaction.put(due)
    try simulation.settle([job.id])
    return simulation
  }
}
