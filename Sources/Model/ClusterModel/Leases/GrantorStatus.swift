/// A grantor's view of the lease of one standby group, timed by the grantor's own monotonic clock.
package struct GrantorStatus: Hashable, Sendable {
  /// The time until the grantor's last grant has certainly expired.
  package var remaining: Duration
  /// The time since the primary last asked for the lease. If it has never asked, the time since the grantor started.
  package var silence: Duration
  package var hasHeardPrimary: Bool
  /// The promotion operation for which the grantor has stopped granting the lease. It is set only once that decision is
  /// on disk, so that it survives a restart.
  package var revokedFor: OperationID?

  package init(remaining: Duration, silence: Duration, hasHeardPrimary: Bool, revokedFor: OperationID?) {
    self.remaining = remaining
    self.silence = silence
    self.hasHeardPrimary = hasHeardPrimary
    self.revokedFor = revokedFor
  }
}
