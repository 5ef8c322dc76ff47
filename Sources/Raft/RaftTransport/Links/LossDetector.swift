/// Detects that a member's process has very probably died, long before an election timeout would.
///
/// A member is lost when the other end has closed every connection with it, and the handshake of `attempts` consecutive
/// reconnects has failed. A connection that timed out, or that this side closed, disarms the detector until the next
/// handshake, so a network partition is not taken for a death.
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

  /// Whether the other end has closed all connections, and the reconnects have not yet shown whether it is dead.
  package var isSuspicious: Bool { isArmed && established == 0 }

  /// Records a completed handshake.
  package mutating func connected() {
    established += 1
    failures = 0
    isArmed = true
  }

  /// Records that the member refused a connection, which shows that it is alive.
  package mutating func answered() { failures = 0 }

  /// Records the end of an established connection.
  /// - Returns: whether the member is now lost. The result is true at most once between two handshakes.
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
