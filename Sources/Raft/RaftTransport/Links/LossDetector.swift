/// Detects that a peer's process has very probably died, long before an election timeout would.
///
/// A peer counts as lost when it has closed all its connections and `attempts` reconnects in a row have failed. If a
/// connection timed out or was closed by this side, no loss is reported until after the next successful handshake. This
/// keeps a network partition from being mistaken for a dead process.
package struct LossDetector: Sendable {
  /// The way in which an established connection ended.
  package enum End: Sendable {
    /// End of file or a reset, which the kernel sends when a process exits.
    case byPeer
    /// A timeout or an unreachable host: the network or the machine is down.
    case silence
    case here
  }

  package static let attempts = Backoff.hurried.count

  private var established = 0
  private var failures = 0
  private var isArmed = false

  package init() {}

  /// Whether the peer has closed all its connections, and the reconnects have not yet shown whether it is dead.
  package var isSuspicious: Bool { isArmed && established == 0 }

  /// Records a completed handshake.
  package mutating func connected() {
    established += 1
    failures = 0
    isArmed = true
  }

  /// Records that the peer answered a handshake with a refusal, which shows that the peer is alive.
  package mutating func answered() { failures = 0 }

  /// Records the end of an established connection.
  /// - Returns: whether the peer is now lost. A loss is reported only once, until the peer connects again.
  package mutating func ended(_ end: End) -> Bool {
    established -= 1
    if end != .byPeer { isArmed = false }
    return isLost()
  }

  /// Records a connection attempt that got no answer. Returns whether the member is now lost.
  package mutating func failed() -> Bool {
    failures += 1
    return isLost()
  }

  private mutating func isLost() -> Bool {
    guard isSuspicious, failures >= Self.attempts else { return false }
    isArmed = false
    return true
  }
}
