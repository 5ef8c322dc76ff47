package import ClusterModel

/// Decides whether the primary of a standby group may run the tasks that use its data. See docs/design/failover.md.
///
/// * With automatic failover, a task needs an unexpired lease both to start and to keep running.
/// * With manual failover, tasks may start once any lease has been granted, or if a task that writes the data was
///   already running when the daemon started. They keep running after the lease expires.
/// * In both modes, the tasks stop if a lease request is answered with `superseded` (another node is now the primary).
///
/// The state is kept in memory, and times are by the node's monotonic clock.
package struct LeaseHolder: Sendable {
  package private(set) var terms: LeaseTerms
  /// When the latest granted request was sent. Writers keep network access for `LeaseTerms.duration` from this time.
  package private(set) var leaseStart: Duration?
  private var grantedGeneration: UInt64?
  private var supersededAt: Duration?
  private var hasRunInThisBoot = false
  /// When this holder began to require a lease: at its creation, or when automatic failover was turned on.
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

  /// Records that the daemon, on starting, found a running container that writes the data. The machine therefore has
  /// not rebooted since that container was allowed to start.
  package mutating func adoptWriter() { hasRunInThisBoot = true }

  /// Processes the answer to a lease request.
  /// - Parameter asked: the lease settings at `askedAt`, which must be no later than when the request was sent.
  package mutating func take(
    _ answer: LeaseAnswer, from role: LeaseGrantor.Role, asked: LeaseTerms, askedAt: Duration
  ) {
    guard asked.epoch == terms.epoch else { return }
    switch answer {
    case .refused: break
    case .superseded: supersededAt = max(askedAt, supersededAt ?? askedAt)
    case .granted:
      // A later grant from the leader overrides `superseded`, because restoring a cluster can undo a failover.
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

  /// Whether running writers must stop. A restarted daemon does not know when the previous lease expires, so it allows
  /// one full lease duration. That is safe, because the kernel still isolates the writers when the lease expires.
  package func mustStop(now: Duration) -> Bool {
    if isSuperseded { return true }
    return terms.isAutomatic && !mayStart(now: now) && now >= enforcedSince + LeaseTerms.duration
  }

  /// Whether the kernel is sure to isolate the writers once the leases from the leader and the current standby expire.
  ///
  /// This requires a lease that was granted under the current settings. Such a lease was requested after any lease from
  /// a former standby node, so it expires last.
  /// - Parameters:
  ///   - durable: the lease settings that the node would load after a restart.
  ///   - isArmed: whether every container that mounts the data has the kernel rule that isolates it.
  package func isFenced(durable: LeaseTerms?, isArmed: Bool) -> Bool {
    guard terms.isAutomatic, isArmed else { return false }
    guard durable?.generation == terms.generation else { return false }
    return grantedGeneration == terms.generation
  }
}
