/// A request that the primary of a standby group sends to a lease grantor. See docs/design/failover.md.
package enum LeaseRequest: Hashable, Sendable {
  case lease(group: String, epoch: UInt64)
  /// Asks whether a task may keep using its data without a lease, because the data no longer has a standby. Only the
  /// leader answers this request.
  case release(task: TaskID, dataID: String)
  /// Asks the leader to make the failover manual until the daemon that started at this time has a successor.
  case pause(group: String, daemon: Timestamp)
  /// Asks the leader to store the state. It is granted if the leader has done so.
  case commits(group: String, CommitState)
}

package enum LeaseAnswer: Hashable, Sendable {
  case granted
  /// The request is refused for now. A retry, or a request to the second of the two grantors, may still succeed.
  case refused
  /// The requesting node's data is stale, because a failover has made another node the primary.
  case superseded
}
