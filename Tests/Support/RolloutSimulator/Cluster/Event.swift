import ClusterModel

/// An event in the simulation's queue. An event that belongs to one leader, one container state or one absence of a
/// node carries its number, and is ignored once that is outdated.
enum Event {
  /// The leader's control loops process the work that is due.
  case work(leader: Int)
  case wake(leader: Int)
  case elected
  /// The worker applies its current assignment.
  case obey(node: NodeID)
  /// The worker sends the status changes that it has not reported yet.
  case report(node: NodeID)
  case step(SimulatedContainer.Step, task: TaskID, node: NodeID, epoch: Int)
  case user
  case trouble
  case markDown(node: NodeID, absence: Int)
  case comeBack(node: NodeID, absence: Int)
  case activate(node: NodeID)
  /// Checks that no task has outstayed a drain's deadline.
  case check
}
