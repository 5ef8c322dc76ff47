/// A request to a grantor from the node that has a standby group's data. See docs/design/failover.md.
package enum LeaseRequest: Hashable, Sendable {
  case lease(group: String, epoch: UInt64)
  /// Asks whether a task may use its data without a lease, now that no standby plan covers that data. Only the leader
  /// answers this request.
  case release(task: TaskID, dataID: String)
}

package enum LeaseAnswer: Hashable, Sendable {
  case granted
  /// The refusal is not final: the other grantor may grant the request, and this one may do so later.
  case refused
  /// Another copy has replaced the data.
  case superseded
}
