/// The state of a standby group's lease, as seen by a node that grants it. Durations use that node's monotonic clock.
package struct GrantorStatus: Hashable, Sendable {
  /// The time left until the last lease that this grantor granted is certain to have expired.
  package var remaining: Duration
  /// The time since the primary last asked for the lease. If it has never asked, the time since the grantor started.
  package var silence: Duration
  package var hasHeardPrimary: Bool
  /// The id of the failover that made the grantor stop granting the lease. It is set only after the grantor has saved
  /// that decision to disk, so that the decision survives a restart.
  package var revokedFor: OperationID?
  /// Set if the primary has given its lease back, and this grantor has granted none since.
  package var returned: ReturnedLease?

  package init(remaining: Duration, silence: Duration, hasHeardPrimary: Bool, revokedFor: OperationID?) {
    self.remaining = remaining
    self.silence = silence
    self.hasHeardPrimary = hasHeardPrimary
    self.revokedFor = revokedFor
  }
}
