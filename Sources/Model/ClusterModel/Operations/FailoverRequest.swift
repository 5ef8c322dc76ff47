/// The parameters of a failover, including limits on data loss. The failover fails rather than exceed those limits.
package struct FailoverRequest: Hashable, Sendable {
  /// The id of the standby group.
  package var group: String
  /// The epoch that the failover ends.
  package var epoch: UInt64
  /// The promoted copy must have all writes up to this time. Nil for a switchover, which may lose none.
  package var dataTime: Timestamp?
  /// Whether the leader started the failover by itself, and not on a user's command.
  package var isAutomatic = false
  /// The names of the group's volumes that have not been copied yet, and therefore start empty.
  package var emptyVolumes: [String] = []

  package init(group: String, epoch: UInt64, dataTime: Timestamp? = nil) {
    self.group = group
    self.epoch = epoch
    self.dataTime = dataTime
  }

  package var isSwitchover: Bool { dataTime == nil }
}
