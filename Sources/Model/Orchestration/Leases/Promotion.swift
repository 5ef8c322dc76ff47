package import ClusterModel

/// Decides when a standby may replace its primary. It keeps no state, so any leader can take the next step.
///
/// 1. `obstacle` says whether an automatic failover may begin. The leader then commits the decision to promote.
/// 2. `step` waits until the leader and the standby node have stopped granting leases, and all leases have expired.
/// 3. The expiry cuts off a fenced primary, so the standby copy can become the live data. See docs/design/failover.md.
///
/// A final copy (`isFinal`) needs no wait: its primary has stopped writing, and has had no lease since.
package enum Promotion {
  /// The copy on the standby's node.
  package struct Replica: Hashable, Sendable {
    package var epoch: UInt64
    package var generation: UInt64
    package var isFenced: Bool
    /// For how long the primary may have written after the copy was made.
    package var age: Duration
    package var isFinal = false
    /// See `StandbyGroup.isInSync`. Such a copy has no age, but its primary's lease still has to end.
    package var isInSync = false

    package init(epoch: UInt64, generation: UInt64, isFenced: Bool, age: Duration) {
      self.epoch = epoch
      self.generation = generation
      self.isFenced = isFenced
      self.age = age
    }
  }

  /// The standby's node, as the leader sees it.
  package struct Standby: Sendable {
    package var grantor: GrantorStatus
    /// The age of the node's session with the leader.
    package var connectedFor: Duration
    /// How long the standby's node has been receiving the primary's lease requests. Nil while it receives none.
    package var hearsPrimaryFor: Duration?
  }

  /// Why no automatic failover begins.
  package enum Obstacle: String, Sendable, CustomStringConvertible {
    case manual = "its failover is manual"
    case underWay = "a failover is under way"
    case primaryIsUp = "its node is not down"
    case standbyIsAway = "no standby's node is connected"
    case noReplica = "the standby has no copy yet"
    case notFenced = "its node has not confirmed its fence for this standby"
    case tooOld = "the standby is older than --max-loss"
    case primaryMayReturn = "its node is given time to return"

    package var description: String { rawValue }
  }

  package enum Step: Hashable, Sendable {
    /// The intent to promote was withdrawn.
    case abandon
    /// Ask both grantors again after this time.
    case wait(Duration)
    case promote
  }

  /// The time that a primary gets to reconnect to the managers after a network outage.
  package static let reconnectTime = Duration.seconds(30)
  /// The time that a primary gets to boot after a power cut that also hit the standby's node.
  package static let bootTime = Duration.seconds(120)

  /// Nil when an automatic failover may begin.
  package static func obstacle(
    _ terms: LeaseTerms, maxLoss: Duration, isPrimaryDown: Bool, replica: Replica?, leader: GrantorStatus,
    standby: Standby?
  ) -> Obstacle? {
    guard terms.isAutomatic else { return .manual }
    guard terms.promotion == nil else { return .underWay }
    guard isPrimaryDown else { return .primaryIsUp }
    guard let standby else { return .standbyIsAway }
    if let obstacle = obstacle(in: replica, terms, maxLoss: maxLoss) { return obstacle }
    // If the standby's node has restarted too, the whole site was shut down, and the primary gets its time to boot.
    if replica?.isFinal == true, standby.grantor.hasHeardPrimary { return nil }
    return mayPrimaryReturn(leader: leader, standby: standby) ? .primaryMayReturn : nil
  }

  /// Why the copy may not replace the primary automatically. Waiting does not change this once the primary is lost.
  package static func obstacle(in replica: Replica?, _ terms: LeaseTerms, maxLoss: Duration) -> Obstacle? {
    guard let replica, replica.epoch == terms.epoch else { return .noReplica }
    guard replica.generation == terms.generation else { return .notFenced }
    guard replica.isFenced else { return .notFenced }
    return replica.isFinal || replica.isInSync || replica.age <= maxLoss ? nil : .tooOld
  }

  /// Whether the leader may make the failover manual for a daemon that stops. A promotion relies on the fence.
  package static func mayLiftFence(of node: NodeID, _ terms: LeaseTerms) -> Bool {
    terms.primary == node && terms.promotion == nil
  }

  /// Whether the standby's copy has all writes of the primary. A later daemon of the primary writes only with a lease.
  /// The standby's node forgets `returned` before it grants one, and a leader first stores that the daemon has started.
  /// - Parameter registered: the start of the primary's daemon, as it is stored.
  package static func isFinal(_ returned: ReturnedLease?, _ terms: LeaseTerms, registered: Timestamp?) -> Bool {
    returned.map { $0.generation == terms.generation && $0.daemon == registered } ?? false
  }

  /// Whether to give the primary more time to return, because a failover loses writes. The leader fails over promptly
  /// only if the standby node stayed up and the primary alone failed.
  private static func mayPrimaryReturn(leader: GrantorStatus, standby: Standby) -> Bool {
    if leader.remaining > .zero { return true }
    let grantor = standby.grantor
    if !grantor.hasHeardPrimary, grantor.silence < bootTime { return true }
    let waited = min(standby.connectedFor, leader.silence)
    // A primary that returns may reach its standby before it reaches a manager.
    if let heard = standby.hearsPrimaryFor { return min(waited, heard) < reconnectTime }
    // Check whether the standby node was disconnected too. Allow one lease duration for an election: if the primary was
    // also the leader, even a healthy standby node reconnects only after a new leader is elected.
    let wasStandbyAway = grantor.silence > standby.connectedFor + LeaseTerms.duration
    return wasStandbyAway && waited < reconnectTime
  }

  /// The next step of a promotion whose intent was committed.
  package static func step(
    of promotion: OperationID, leader: GrantorStatus, standby: GrantorStatus, isFinal: Bool = false
  ) -> Step {
    guard leader.revokedFor == promotion else { return .abandon }
    // Compare the ids: if the standby node stopped granting for an older, cancelled promotion, it will soon resume.
    guard standby.revokedFor == promotion else { return .wait(.milliseconds(200)) }
    if isFinal { return .promote }
    let remaining = max(leader.remaining, standby.remaining)
    return remaining > .zero ? .wait(min(remaining, .seconds(1))) : .promote
  }
}
