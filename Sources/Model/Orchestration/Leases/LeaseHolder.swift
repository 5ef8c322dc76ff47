package import ClusterModel

/// Decides whether the primary of a standby group may run the tasks that use its data.
///
/// It lives in memory. Times are by the node's monotonic clock.
package struct LeaseHolder: Sendable {
  package private(set) var terms: LeaseTerms
  /// When the newest granted request was made. The fence is open for `LeaseTerms.duration` from then.
  package private(set) var leaseStart: Duration?
  private var grantedGeneration: UInt64?
  private var supersededAt: Duration?
  private var hasRunInThisBoot = false
  /// Since when a running writer needs a lease from this holder.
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

  /// An earlier daemon left a writer running.
  package mutating func adoptWriter() { hasRunInThisBoot = true }

  /// - Parameter asked: the terms at `askedAt`, which is no later than when the request was sent.
  package mutating func take(
    _ answer: LeaseAnswer, from role: LeaseGrantor.Role, asked: LeaseTerms, askedAt: Duration
  ) {
    guard asked.epoch == terms.epoch else { return }
    switch answer {
    case .refused: break
    case .superseded: supersededAt = max(askedAt, supersededAt ?? askedAt)
    case .granted:
      // A cluster that was restored from a backup returns to an earlier epoch.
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

  /// A new daemon does not know what is left of the lease, and allows a whole one. The fence does know.
  package func mustStop(now: Duration) -> Bool {
    if isSuperseded { return true }
    return terms.isAutomatic && !mayStart(now: now) && now >= enforcedSince + LeaseTerms.duration
  }

  /// Whether the writers are certain to be cut off once the present grantors have waited out their grants.
  ///
  /// A grant under the present terms was asked for later than any of a former standby's node, so it outlasts those.
  /// - Parameters:
  ///   - durable: the terms that the node would find after a restart.
  ///   - isArmed: every container with the data has a fence.
  package func isFenced(durable: LeaseTerms?, isArmed: Bool) -> Bool {
    guard terms.isAutomatic, isArmed else { return false }
    guard durable?.generation == terms.generation else { return false }
    return grantedGeneration == terms.generation
  }
}
