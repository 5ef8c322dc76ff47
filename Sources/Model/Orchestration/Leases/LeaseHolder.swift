package import ClusterModel

/// Decides whether the primary of a standby group may run the tasks that use its data. See docs/design/failover.md.
///
/// * With automatic failover, a task needs an unexpired lease both to start and to keep running.
/// * With manual failover, a task starts after one grant, or if the daemon found a writer running. It then keeps
///   running without a lease.
/// * In both modes, the answer `superseded` stops the tasks.
///
/// The state is kept in memory, and times are by the node's monotonic clock.
package struct LeaseHolder: Sendable {
  package private(set) var terms: LeaseTerms
  /// When the newest granted request was made. The fence is open for `LeaseTerms.duration` from then.
  package private(set) var leaseStart: Duration?
  private var grantedGeneration: UInt64?
  private var supersededAt: Duration?
  private var hasRunInThisBoot = false
  /// The time from which running writers have needed a lease, as far as this holder is concerned.
  private var enforcedSince: Duration

  package init(_ terms: LeaseTerms, now: Duration) {
    self.terms = terms
    enforcedSince = now
  }

  package var isSuperseded: Bool { supersededAt != nil }

  package mutating func follow(_ new: LeaseTerms, now: Duration) {
    if new.epoch != terms.epoch { self = LeaseHolder(new, now: now) }
    if new.isAutomatic, !terms.isAutomatic { enforcedSince = now }
    terms = new
  }

  /// Records that a writer from before this daemon started is still running. This proves that the machine has not
  /// rebooted since that writer started.
  package mutating func adoptWriter() { hasRunInThisBoot = true }

  /// Processes a grantor's answer.
  /// - Parameter asked: the terms that applied at `askedAt`. That time must be no later than the sending of the
  ///   request.
  package mutating func take(
    _ answer: LeaseAnswer, from role: LeaseGrantor.Role, asked: LeaseTerms, askedAt: Duration
  ) {
    guard asked.epoch == terms.epoch else { return }
    switch answer {
    case .refused: break
    case .superseded: supersededAt = max(askedAt, supersededAt ?? askedAt)
    case .granted:
      // A later grant from the leader cancels `superseded`: a cluster that was restored returns to an earlier epoch.
      if role == .leader, let supersededAt, supersededAt < askedAt { self.supersededAt = nil }
      leaseStart = max(askedAt, leaseStart ?? askedAt)
      if asked.generation == terms.generation { grantedGeneration = terms.generation }
    }
  }

  package func mayStart(now: Duration) -> Bool {
    if isSuperseded { return false }
    guard terms.isAutomatic else { return hasRunInThisBoot || leaseStart != nil }
    return leaseStart.map { now < $0 + LeaseTerms.duration } ?? false
  }

  /// Whether running writers must stop. A daemon that has just started does not know how much of the lease is left, so
  /// it waits for one full lease duration. That is safe, because the kernel's fence still closes on time.
  package func mustStop(now: Duration) -> Bool {
    if isSuperseded { return true }
    return terms.isAutomatic && !mayStart(now: now) && now >= enforcedSince + LeaseTerms.duration
  }

  /// Whether the writers are sure to be isolated by the time the current grantors' grants have expired.
  ///
  /// That requires a grant under the current terms. Such a grant was requested after every grant from a former
  /// standby's node, so it is the last to expire.
  /// - Parameters:
  ///   - durable: the terms that the node would find after a restart.
  ///   - isArmed: whether every container that mounts the data has a fence.
  package func isFenced(durable: LeaseTerms?, isArmed: Bool) -> Bool {
    guard terms.isAutomatic, isArmed else { return false }
    guard durable?.generation == terms.generation else { return false }
    return grantedGeneration == terms.generation
  }
}
