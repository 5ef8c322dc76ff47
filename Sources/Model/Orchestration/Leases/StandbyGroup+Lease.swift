package import ClusterModel

extension StandbyGroup {
  package var leaseTerms: LeaseTerms {
    LeaseTerms(
      epoch: epoch, generation: generation, primary: primary, standby: standbyNode,
      isAutomatic: policy.failover == .auto, promotion: promotion?.operation)
  }
}
