package import ClusterModel

/// Grants a standby group's lease to the group's primary node. See docs/design/failover.md.
///
/// Two nodes each run a grantor: the Raft leader and the standby node. A grant from either is enough. A grantor grants
/// only to the current epoch's primary, and stops granting once a promotion of the standby is committed.
///
/// The state is kept in memory: on the leader for one term, and on the standby node until its daemon restarts. All
/// times count from the start of that term or daemon. Only `returned` outlives a daemon.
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
  /// The newest daemon of this epoch's primary that has asked.
  private var newest: (epoch: UInt64, daemon: Timestamp)?
  /// The caller must store a change of this value before it sends the answer that caused the change.
  package private(set) var returned: ReturnedLease?

  package init(_ role: Role, returned: ReturnedLease? = nil) {
    self.role = role
    self.returned = returned
  }

  /// - Parameters:
  ///   - daemon: when the daemon that asks was started. Only the standby's node is told.
  ///   - terms: the group's current lease settings. To rule out stale settings, the leader must read them after a Raft
  ///     read barrier that began after this request arrived.
  package mutating func answer(
    _ node: NodeID, daemon: Timestamp? = nil, epoch: UInt64, terms: LeaseTerms, now: Duration
  ) -> LeaseAnswer {
    if epoch < terms.epoch { return .superseded }
    guard epoch == terms.epoch, node == terms.primary else { return .refused }
    if case .standby(let own) = role, own != terms.standby { return .refused }
    askedAt = now
    if let daemon, !isOutdated(daemon, in: epoch) { newest = (epoch, daemon) }
    if terms.promotion != nil { return .refused }
    // The daemon that gave the lease back may still have a request under way.
    if let daemon, daemon == returned?.daemon { return .refused }
    grantedAt = now
    returned = nil
    return .granted
  }

  /// Takes the lease back from a primary that is shutting down, unless a later daemon of the primary has asked since.
  package mutating func takeBack(_ lease: ReturnedLease, terms: LeaseTerms, now: Duration) {
    guard lease.generation == terms.generation, !isOutdated(lease.daemon, in: terms.epoch) else { return }
    askedAt = now
    returned = lease
  }

  private func isOutdated(_ daemon: Timestamp, in epoch: UInt64) -> Bool {
    newest.map { $0.epoch == epoch && $0.daemon > daemon } ?? false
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
    var status = GrantorStatus(
      remaining: max(lastGrant + LeaseTerms.grantorDuration - now, .zero), silence: now - (askedAt ?? .zero),
      hasHeardPrimary: askedAt != nil, revokedFor: isDurable ? terms?.promotion : nil)
    status.returned = returned
    return status
  }
}
