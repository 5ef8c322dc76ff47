package import ClusterModel

/// The changes to the store that bring one service closer to its spec.
package struct ServicePlan: Equatable {
  /// New and changed tasks.
  package var puts: [ClusterTask] = []
  package var removals: [ClusterTask] = []
  /// The updated service, for example with its rollout advanced. Nil if the service is unchanged.
  package var service: ClusterService?
  package var removesService = false
  /// When to plan again even if nothing changes, for example at the end of a backoff.
  package var wakeAt: Timestamp?
  /// The first slot whose new task waits for the steps of `pre_start`.
  var blockedSlot: ServicePlanner.Slot.Key?

  package var isEmpty: Bool { puts.isEmpty && removals.isEmpty && service == nil && !removesService }
}
