package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// The rules by which the leader fails over without being asked. `FailoverLoop` performs them. Pure.
package enum AutomaticFailover {
  private static let retryDelay = Duration.seconds(30)

  /// Whether the promotion was tried since the primary failed.
  /// - Parameter fault: when a primary that is up began to fail.
  private static func belongsToOutage(_ promotion: ClusterOperation, of primary: ClusterNode?, fault: Timestamp?)
    -> Bool
  {
    if let fault { return promotion.meta.createdAt >= fault }
    guard let primary else { return true }
    // The version alone is not enough, because a down node's record changes too, for example with a drain.
    return promotion.meta.version > primary.meta.version || promotion.meta.createdAt > primary.stateSince
  }

  static func storedObstacle(to group: StandbyGroup, in view: StoreView, now: Timestamp) -> String? {
    if view.unfinishedFailover(of: group.id) != nil { return "\(Promotion.Obstacle.underWay)" }
    let fault = view.isReady(group.primary) ? group.fault : nil
    if let fault, now - fault.since < fault.grace { return "its node is given time to recover" }
    let earlier = view.operations.filter {
      $0.isPromotion && $0.failover?.group == group.id.rawValue && $0.failover?.epoch == group.epoch
        && belongsToOutage($0, of: view.node(group.primary), fault: fault?.since)
    }
    if earlier.contains(where: { $0.state == .cancelled }) { return "its failover was cancelled" }
    if earlier.contains(where: { (.zero..<retryDelay).contains(now - $0.meta.updatedAt) }) {
      return "its last failover failed (see: warren operation list)"
    }
    return obstacleToServing(group, in: view, now: now)
  }

  private static func obstacleToServing(_ group: StandbyGroup, in view: StoreView, now: Timestamp) -> String? {
    let placement = StandbyPlacement(view.volumes(of: group), in: view)
    // Without room the services would wait on the standby's node, even after the primary's return.
    return FailoverPlan.obstacle(to: group, in: view) ?? group.standbyNode.flatMap(placement.obstacleToServing)
      ?? FailoverRoom.shortage(of: group, in: view, now: now)?.text
  }

  /// Why the failover may not lose writes. Nil if it may, or would lose none.
  static func obstacle(toLossIn group: StandbyGroup, with reading: ReplicaReading?, in view: StoreView) -> String? {
    if view.volumes(of: group).needNoCopy || reading?.isLossless(in: group, view) == true { return nil }
    if view.node(group.primary)?.isRebooting == true {
      return "its node is rebooting, and has writes that the standby lacks"
    }
    if group.policy.failover == .auto { return nil }
    let isBehind = group.waitsForStandby && reading?.replica.walAge != nil
    return (isBehind ? "its standby is out of sync, so " : "") + "that would lose writes, which only a command accepts"
  }

  /// - Throws: `failedPrecondition` if only an operator may accept the copy.
  static func request(of plan: FailoverPlan, with reading: ReplicaReading?) throws(WarrenError) -> FailoverRequest {
    if let reading, !plan.copied.isEmpty, !plan.group.isReady(reading.replica) {
      throw WarrenError(.failedPrecondition, "its standby is from before its services were first healthy")
    }
    if reading?.takesWrites == false {
      throw WarrenError(.failedPrecondition, "the disk of its standby takes no writes")
    }
    var request = try plan.request(with: reading)
    guard request.emptyVolumes.isEmpty else {
      throw WarrenError(.failedPrecondition, "\(request.emptyVolumes.abridgedList) has no copy yet")
    }
    request.isAutomatic = true
    return request
  }

  /// Takes a group whose primary is down through its whole failover, in a transaction that is never committed. The
  /// waits for leases and for the primary's return count as over.
  /// - Parameter replica: the copy that the standby's node has reported.
  /// - Returns: why there is no failover; nil after one.
  package static func simulate(
    _ group: StandbyGroup, replica: Replica?, takesWrites: Bool = true, now: Timestamp,
    in transaction: inout StoreTransaction
  ) -> String? {
    guard group.leaseTerms.isAutomatic else { return "\(Promotion.Obstacle.manual)" }
    if let obstacle = obstacleToServing(group, in: transaction.view, now: now) { return obstacle }
    var reading = replica.map { ReplicaReading($0, askedAt: now) }
    reading?.takesWrites = takesWrites
    if let obstacle = Self.obstacle(toLossIn: group, with: reading, in: transaction.view) { return obstacle }
    let state = reading?.state(in: group, at: now)
    if let obstacle = Promotion.obstacle(in: state, group.leaseTerms, maxLoss: group.policy.maxLoss) {
      return "\(obstacle)"
    }
    do {
      var draft = transaction
      let plan = try FailoverPlan(group, in: draft.view)
      let id = try FailoverPlan.start(request(of: plan, with: reading), of: group.id.rawValue, in: &draft)
      let promoted = plan.copied.map {
        let isFile = replica?.fileDataIDs.contains($0.dataID) == true
        return PromotedData(old: $0, node: plan.target, dataID: VolumeID.random().rawValue, isFile: isFile)
      }
      try FailoverSwitch(id: id, group: group, target: plan.target, promoted: promoted, now: now).apply(in: &draft)
      transaction = draft
      return nil
    } catch {
      return (error as? WarrenError)?.message ?? "\(error)"
    }
  }
}

extension ReplicaReading {
  func state(in group: StandbyGroup, at now: Timestamp) -> Promotion.Replica {
    var state = Promotion.Replica(
      epoch: replica.epoch, generation: replica.generation, isFenced: replica.isFenced,
      age: max(replica.age, now - dataTime))
    state.isInSync = group.isInSync(replica)
    return state
  }
}
