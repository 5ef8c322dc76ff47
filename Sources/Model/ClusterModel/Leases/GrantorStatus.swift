/// What a grantor knows about the lease of one standby group, by its own monotonic clock.
package struct GrantorStatus: Hashable, Sendable {
  /// Until its last grant has certainly run out.
  package var remaining: Duration
  /// Since the primary last asked; since the grantor started, if it has not.
  package var silence: Duration
  package var hasHeardPrimary: Bool
  /// The promotion for which it has stopped granting. That is on disk, so it holds after a restart.
  package var revokedFor: OperationID?

  package init(remaining: Duration, silence: Duration, hasHeardPrimary: Bool, revokedFor: OperationID?) {
    self.remaining = remaining
    self.silence = silence
    self.hasHeardPrimary = hasHeardPrimary
    self.revokedFor = revokedFor
  }
}
