package import ClusterModel
package import ClusterStore
package import DataRules
import ManagerCore
import Orchestration
import WarrenAPI
package import WarrenProto

/// The state of one group's standby. A pure function of the store and the nodes' report.
package struct StandbyStatus {
  package enum State: String {
    case ok, pending, failing, old, missing, promoting
  }

  package let group: StandbyGroup
  package let placement: StandbyPlacement
  /// What the nodes last reported; nil on a follower.
  package let report: ReplicaReport?
  /// The standby's copy. Nil unless it has all of the group's volumes, and its writers had become healthy before it.
  package let replica: Replica?
  package private(set) var state = State.ok
  /// The reason for the state. It contains no output of other programs, so it is safe to send in an alert.
  package private(set) var cause = ""
  /// Why the configured failover would not work now, or nil if it would.
  package private(set) var failoverObstacle: String?
  /// Why the database's log does not stream, and the cure. Nil also while the plain standby has a fault of its own.
  package private(set) var walProblem: String?

  package static func all(
    in view: StoreView, reports: [StandbyGroupID: ReplicaReport], now: Timestamp
  ) -> [StandbyStatus] {
    if view.standbyGroups.isEmpty { return [] }
    let graph = DataGraph(view)
    return view.standbyGroups.filter { $0.move == nil }.map { Self($0, reports[$0.id], graph, view, now: now) }
  }

  private init(_ group: StandbyGroup, _ report: ReplicaReport?, _ graph: DataGraph, _ view: StoreView, now: Timestamp) {
    let volumes = view.volumes(of: group)
    self.group = group
    self.report = report
    placement = StandbyPlacement(volumes, graph: graph, in: view)
    replica = report?.replica.flatMap {
      $0.epoch == group.epoch && $0.dataIDs.isSuperset(of: volumes.map(\.dataID)) && group.isReady($0) ? $0 : nil
    }
    judge(in: view, now: now)
    failoverObstacle = obstacle(in: view, now: now)
    walProblem = obstacleToWAL(in: view)
  }

  /// Whether a failover would lose no acknowledged commit of the database.
  package var isInSync: Bool { replica.map(group.isInSync) == true }

  /// Why the commits do not wait for a standby server that streams. Nil if they do, or if none streams.
  package var asyncReason: String? {
    guard group.server != nil, replica?.walAge != nil, !isInSync, state == .ok, walProblem == nil else { return nil }
    if group.policy.wal == .async { return "its 'wal' is async, or is from 0.8.0 and has not been deployed since" }
    if group.isDistant { return "its standby is over 5 ms away; to wait for it all the same, set 'wal: sync'" }
    if !group.waitsForStandby { return "its failover is manual" }
    return report.flatMap { $0.asyncReason.isEmpty ? nil : $0.asyncReason } ?? "its standby is catching up"
  }

  private func obstacleToWAL(in view: StoreView) -> String? {
    guard group.policy.wal != .off, placement.database != nil, state == .ok, let report else { return nil }
    if group.server == nil {
      // Two nodes of 0.8.0 still stream a required log in their own way.
      return replica?.walAge == nil ? StandbyServers.obstacle(to: group, in: view) : nil
    }
    return report.walProblem.isEmpty ? nil : report.walProblem
  }

  /// The age at which a standby copy is reported as too old. It allows for one slow or failed sync.
  package var oldAfter: Duration {
    let late = max(group.policy.interval * 3, .seconds(30))
    return group.policy.failover == .auto ? min(late, group.policy.maxLoss) : late
  }

  package var wantsAuto: Bool { placement.policy?.failover == .auto }

  private mutating func judge(in view: StoreView, now: Timestamp) {
    let absent = [group.primary, group.standbyNode].compactMap(\.self).first { !view.isReady($0) }
    var fault = absent.map { "node \($0) \(view.node($0) == nil ? "was removed" : "is down")" }
    fault = fault ?? view.node(group.primary)?.obstacleToStandbys
    if fault == nil, report?.problem.isEmpty == false {
      fault = report?.isOutOfRoom == true ? "a disk has no room for its copies" : "the last copy failed"
    }
    if group.promotion != nil {
      state = .promoting
    } else if group.standbyNode.flatMap(view.node) == nil {
      let lack = placement.lackOfNode(for: group.policy, isLasting: false) ?? fault
      state = lack == nil ? .pending : .missing
      cause = lack ?? "a node is being chosen"
    } else if let replica, replica.age > oldAfter, !isInSync {
      state = .old
      let stream = replica.walAge == nil || report?.walProblem.isEmpty != false ? nil : report?.walProblem
      cause = fault ?? stream ?? "a copy is taking longer than the interval"
    } else if let fault {
      state = .failing
      cause = fault
    } else if replica == nil {
      let isLate = report?.hasAnswered == true && now - group.meta.updatedAt > max(oldAfter, .seconds(900))
      state = isLate ? .missing : .pending
      cause = reasonToWait(now: now)
    }
  }

  private func reasonToWait(now: Timestamp) -> String {
    if group.readyGeneration == nil {
      return "\(placement.startingWriter(now: now) ?? "a writer") has not been healthy yet"
    }
    guard report?.hasAnswered == true else { return "its node has not reported yet" }
    guard let node = group.formerStandby, let former = report?.formerReplica, former.epoch == group.epoch else {
      return "the first copy is not complete yet"
    }
    let age = DurationText.format(former.age)
    return "the first copy is not complete yet; until then node \(node) keeps one of \(age) ago"
  }

  private func obstacle(in view: StoreView, now: Timestamp) -> String? {
    if wantsAuto, let obstacle = placement.obstacleToAuto ?? placement.unfencedTask { return obstacle }
    guard let node = group.standbyNode.flatMap(view.node), node.state == .ready, node.id != placement.primary else {
      return nil
    }
    if let reason = node.outdatedReason { return reason }
    if report?.isStandbyUnwritable == true { return "the disk of node \(node.id) takes no writes" }
    if let obstacle = placement.obstacle(on: node.id) ?? placement.hardwareObstacle(on: node.id) { return obstacle }
    // The exact answer scans all tasks, so it is only sought if the node is short today, or has several groups.
    let isShared = view.standbyGroups.count { $0.primary == group.primary && $0.standbyNode == node.id } > 1
    if isShared || placement.shortage(on: node) != nil, let short = FailoverRoom.shortage(of: group, in: view, now: now)
    {
      return short.text
    }
    if report?.imageProblem.isEmpty == false { return "node \(node.id) cannot get an image of its services" }
    if wantsAuto, let replica, !replica.isFenced || replica.generation != group.generation {
      return "no copy has been made since its node confirmed its fence"
    }
    return placement.tie
  }

  package func wire(in view: StoreView) -> Warren_V1_StandbyStatus {
    func joined(_ text: String?, _ detail: String?) -> String {
      guard let text, !text.isEmpty else { return "" }
      return detail.flatMap { $0.isEmpty ? nil : "\(text): \($0)" } ?? text
    }
    var message = Warren_V1_StandbyStatus()
    message.nodeID = group.standbyNode?.rawValue ?? ""
    message.state = state.rawValue
    let progress = report?.progress.map { "\(ByteCount.text($0.doneBytes)) sent" }
    let areBothUp = view.isReady(group.primary) && view.isReady(group.standbyNode)
    message.reason = joined(cause, !areBothUp ? nil : report?.problem.isEmpty == false ? report?.problem : progress)
    message.policy = group.policy.wire
    if group.policy.failover == .lossless { message.policy.failover = .lossless }
    if group.policy.failover == .manual, placement.policy?.failover == .lossless {
      let obstacle = placement.obstacleToLossless(on: group.standbyNode, isDistant: group.isDistant)
      message.manualReason = obstacle ?? placement.unfencedTask ?? ""
    }
    message.volumes = view.volumes(of: group).map(\.name).sorted()
    message.failoverObstacle = joined(failoverObstacle, report?.imageProblem)
    message.walProblem = [walProblem, walProblem == nil ? nil : report?.walDetail].compactMap(\.self)
      .filter { !$0.isEmpty }.joined(separator: "; ")
    if let failover = group.lastFailover { message.lastFailover = failover.wire }
    if let report { message.verification = report.verification.wire }
    guard let replica else { return message }
    message.sizeBytes = replica.sizeBytes
    message.age = replica.age.wire
    if let lag = replica.walAge { message.walLag = lag.wire }
    message.fenced = replica.isFenced && replica.generation == group.generation
    message.inSync = isInSync
    message.asyncReason = asyncReason ?? ""
    if replica.walAge != nil { message.notKept = report?.notKept ?? [] }
    let mayLose = group.policy.failover == .auto || placement.records.needNoCopy
    message.autoReady =
      (isInSync || mayLose && replica.age <= group.policy.maxLoss) && message.fenced && failoverObstacle == nil
      && view.isReady(group.standbyNode)
    return message
  }
}
