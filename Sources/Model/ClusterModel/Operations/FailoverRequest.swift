/// The parameters of a failover, including limits on data loss. The failover fails rather than exceed those limits.
package struct FailoverRequest: Hashable, Sendable {
  /// The id of the standby group.
  package var group: String
  /// The standby group's epoch before this failover.
  package var epoch: UInt64
  /// The standby must contain all writes up to this time. Nil for a planned failover, which must not lose any writes.
  package var dataTime: Timestamp?
  /// Whether the leader started the failover by itself, and not on a user's command.
  package var isAutomatic = false
  /// The names of the volumes that have never been copied to the standby, and so will be empty after the failover.
  package var emptyVolumes: [String] = []
  /// Whether the standby's copy is final, so that the failover loses no write although the primary is gone.
  package var isLossless = false
  /// The primary's last sign of life; nil unless it is down.
  package var lastSeenAt: Timestamp?

  package init(group: String, epoch: UInt64, dataTime: Timestamp? = nil) {
    self.group = group
    self.epoch = epoch
    self.dataTime = dataTime
  }

  package var isSwitchover: Bool { dataTime == nil }
}
