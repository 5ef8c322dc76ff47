/// A request that the primary of a standby group sends to a lease grantor. See docs/design/failover.md.
package enum LeaseRequest: Hashable, Sendable {
  case lease(group: String, epoch: UInt64)
  /// Asks whether a task may use its data without a lease, now that no standby plan covers that data. Only the leader
  /// answers this request.
  case release(task: TaskID, dataID: String)
}

package enum LeaseAnswer: Hashable, Sendable {
  case granted
  /// The request is refused for now. The other grantor may still grant it, and so may this grantor later.
  case refused
  /// A failover has replaced the requesting node's data with another copy.
  case superseded
}
