package import ClusterModel

/// The room that the services of a standby group need on the node to which they fail over.
///
/// From the loss of the primary until those services are placed, no task that could run elsewhere takes that room. If
/// the room is gone, tasks without data make way, but only for a node on which they fit. A claim that cannot be met in
/// full holds nothing.
package struct RoomClaim {
  package let group: StandbyGroupID
  let node: NodeID
  /// A stand-in for each task that is yet to be placed.
  let tasks: [ClusterTask]
  /// The node's tasks that may make way, in the order in which they do.
  let movable: [ClusterTask]
  /// Whether the data is on the node by now. No task makes way earlier, because the primary may return.
  let isDue: Bool
}
