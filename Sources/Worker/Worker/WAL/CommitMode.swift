import ClusterModel

/// Decides whether a primary's commits wait for its standby server, and what the primary claims about that. Pure.
///
/// 1. Commits stop waiting only after the leader or the standby's node has stored "out of sync", or after the leader
///    has begun a generation in which they do not wait.
/// 2. "In sync" is claimed only after a proof that began while commits waited, in the same generation.
/// 3. A new daemon does not know what its predecessor has claimed. So commits wait until it has stored "out of sync".
struct CommitMode: Sendable {
  enum Phase: Sendable {
    case alone, proving, inSync, leaving
  }

  /// How long a standby may fail to acknowledge.
  static let patience = Duration.seconds(3)
  /// Being in sync for this long resets the back-off.
  private static let stableAfter = Duration.seconds(60)

  private(set) var phase = Phase.leaving
  /// The state that the leader and the standby's node are to store. Nil in a generation whose commits do not wait.
  private(set) var claim: CommitState?
  /// Identifies the present proof.
  private(set) var attempt = 0
  private var generation: UInt64?
  private var counter: UInt64
  private var since = Duration.zero
  private var retryAt = Duration.zero
  private var backoff = ExponentialBackoff(.seconds(2)...(.seconds(120)))

  /// - Parameter counter: above the counter of each earlier daemon, as the time of day is.
  init(counter: UInt64) { self.counter = counter }

  var waits: Bool { phase != .alone }

  mutating func follow(generation: UInt64, waitsForStandby: Bool) {
    defer { self.generation = generation }
    guard waitsForStandby else {
      phase = .alone
      claim = nil
      return
    }
    if generation == self.generation { return }
    if phase == .inSync { phase = .proving }
    attempt += 1
    claim = CommitState(generation: generation, counter: nextCounter(), isInSync: false)
  }

  /// Makes the commits wait, if the back-off allows it. The caller then has to prove `attempt`.
  mutating func begin(now: Duration) {
    guard phase == .alone, claim != nil, now >= retryAt else { return }
    phase = .proving
    attempt += 1
    since = now
  }

  mutating func noteProof(of attempt: Int) {
    guard phase == .proving, attempt == self.attempt else { return }
    phase = .inSync
    renewClaim(isInSync: true)
  }

  /// - Parameter isFault: false for an orderly stop, after which the next attempt need not wait.
  mutating func leave(isFault: Bool, now: Duration) {
    guard phase == .proving || phase == .inSync else { return }
    if phase == .inSync, now - since >= Self.stableAfter { backoff.reset() }
    if isFault { retryAt = now + backoff.next() }
    phase = .leaving
    renewClaim(isInSync: false)
  }

  /// Notes what the leader or the standby's node has stored.
  mutating func note(stored: CommitState?) {
    guard let stored, let claim else { return }
    if stored == claim {
      if phase == .leaving { phase = .alone }
    } else if stored.counter >= claim.counter {
      counter = stored.counter
      renewClaim(isInSync: claim.isInSync)
    }
  }

  private mutating func renewClaim(isInSync: Bool) {
    let counter = nextCounter()
    claim?.counter = counter
    claim?.isInSync = isInSync
  }

  private mutating func nextCounter() -> UInt64 {
    counter &+= 1
    return counter
  }
}
