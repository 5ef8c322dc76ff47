/// What a failover may do. It fails rather than do anything else.
package struct FailoverRequest: Hashable, Sendable {
  /// The id of the standby group.
  package var group: String
  /// The epoch that it ends.
  package var epoch: UInt64
  /// The promoted copy must have all writes up to this time. Nil for a switchover, which may lose none.
  package var dataTime: Timestamp?
  /// The leader has started it, not a command.
  package var isAutomatic = false
  /// The names of the members that have not been copied yet, and start empty.
  package var emptyVolumes: [String] = []

  package init(group: String, epoch: UInt64, dataTime: Timestamp? = nil) {
    self.group = group
    self.epoch = epoch
    self.dataTime = dataTime
  }

  package var isSwitchover: Bool { dataTime == nil }
}
