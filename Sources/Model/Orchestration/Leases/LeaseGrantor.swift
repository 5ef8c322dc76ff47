package import ClusterModel

/// Grants a standby group's lease to the group's primary node. See docs/design/failover.md.
///
/// Two nodes each run a grantor: the Raft leader and the standby node. A grant from either is enough. A grantor grants
/// only to the current epoch's primary, and stops granting once a promotion of the standby is committed.
///
/// The state is kept in memory: on the leader for one term, and on the standby node until its daemon restarts. All
/// times count from the start of that term or daemon.
package struct LeaseGrantor: Sendable {
  package enum Role: Hashable, Sendable {
    case leader
    case standby(NodeID)
  }

  private let role: Role
  private var grantedAt: Duration?
  private var askedAt: Duration?
  /// When the standby's node last reported that the primary is silent.
  private var missedAt = Duration.zero

  package init(_ role: Role) { self.role = role }

  /// - Parameter terms: the group's current lease settings. To rule out stale settings, the leader must read them after
  ///   a Raft read barrier that began after this request arrived.
  package mutating func answer(_ node: NodeID, epoch: UInt64, terms: LeaseTerms, now: Duration) -> LeaseAnswer {
    if epoch < terms.epoch { return .superseded }
    guard epoch == terms.epoch, node == terms.primary else { return .refused }
    if case .standby(let own) = role, own != terms.standby { return .refused }
    askedAt = now
    if terms.promotion != nil { return .refused }
    grantedAt = now
    return .granted
  }

  /// Lets the leader track how long the standby node has heard the primary. Call repeatedly while the primary is down.
  package mutating func observe(_ standby: GrantorStatus, connectedFor: Duration, now: Duration) -> Promotion.Standby {
    let isHeard = standby.hasHeardPrimary && standby.silence < LeaseTerms.renewalInterval * 3
    if !isHeard { missedAt = now }
    let heardFor = isHeard ? now - missedAt : nil
    return Promotion.Standby(grantor: standby, connectedFor: connectedFor, hearsPrimaryFor: heardFor)
  }

  /// - Parameter durable: the lease settings saved on disk, which the grantor would load after a restart.
  package func status(terms: LeaseTerms?, durable: LeaseTerms?, now: Duration) -> GrantorStatus {
    // A lease may have been granted just before this restart or leader change, so assume a grant at time zero.
    let lastGrant = grantedAt ?? .zero
    let isDurable = terms?.promotion == durable?.promotion
    return GrantorStatus(
      remaining: max(lastGrant + LeaseTerms.grantorDuration - now, .zero), silence: now - (askedAt ?? .zero),
      hasHeardPrimary: askedAt != nil, revokedFor: isDurable ? terms?.promotion : nil)
  }
}
