package import ClusterModel

/// Grants the lease of one standby group to its primary. See docs/design/failover.md.
///
/// There are two grantors, the leader and the standby's node, and a grant from either is enough. A grantor grants only
/// to the current epoch's primary, and only while no promotion is committed.
///
/// The state is kept in memory: on the leader for one term, and on the standby's node until its daemon restarts. All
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

  /// - Parameter terms: the group's lease terms. The leader must read them after a read barrier that began after the
  ///   request arrived.
  package mutating func answer(_ node: NodeID, epoch: UInt64, terms: LeaseTerms, now: Duration) -> LeaseAnswer {
    if epoch < terms.epoch { return .superseded }
    guard epoch == terms.epoch, node == terms.primary else { return .refused }
    if case .standby(let own) = role, own != terms.standby { return .refused }
    askedAt = now
    if terms.promotion != nil { return .refused }
    grantedAt = now
    return .granted
  }

  /// On the leader, processes a report from the standby's grantor. Call it repeatedly while the primary is down.
  package mutating func observe(_ standby: GrantorStatus, connectedFor: Duration, now: Duration) -> Promotion.Standby {
    let isHeard = standby.hasHeardPrimary && standby.silence < LeaseTerms.renewalInterval * 3
    if !isHeard { missedAt = now }
    let heardFor = isHeard ? now - missedAt : nil
    return Promotion.Standby(grantor: standby, connectedFor: connectedFor, hearsPrimaryFor: heardFor)
  }

  /// - Parameter durable: the terms on disk, which the grantor would find after a restart.
  package func status(terms: LeaseTerms?, durable: LeaseTerms?, now: Duration) -> GrantorStatus {
    // The previous grantor may have granted a lease just before this one started, so time zero counts as a grant.
    let lastGrant = grantedAt ?? .zero
    let isDurable = terms?.promotion == durable?.promotion
    return GrantorStatus(
      remaining: max(lastGrant + LeaseTerms.grantorDuration - now, .zero), silence: now - (askedAt ?? .zero),
      hasHeardPrimary: askedAt != nil, revokedFor: isDurable ? terms?.promotion : nil)
  }
}
