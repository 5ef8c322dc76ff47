import ClusterModel

/// One renewal of all the leases of a node.
struct LeaseRound: Sendable {
  var askedAt: Duration
  var plans: [StandbyPlan.ID: StandbyPlan]
}

extension StandbyPlan {
  var leaseRequest: LeaseRequest { .lease(group: id, epoch: epoch) }
}
