/// What the node with the data of a standby group asks a grantor. See docs/design/failover.md.
package enum LeaseRequest: Hashable, Sendable {
  case lease(group: String, epoch: UInt64)
  /// Whether a task may use data without a lease, now that no plan names the data. Only the leader answers it.
  case release(task: TaskID, dataID: String)
}

package enum LeaseAnswer: Hashable, Sendable {
  case granted
  /// The other grantor may still grant it, and this one may later.
  case refused
  /// Another copy has replaced the data.
  case superseded
}
