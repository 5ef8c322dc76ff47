package import ClusterModel

extension StandbyGroup {
  package var leaseTerms: LeaseTerms {
    LeaseTerms(
      epoch: epoch, generation: generation, primary: primary, standby: standbyNode,
      isAutomatic: policy.failover.hasFence, promotion: promotion?.operation)
  }

  /// How long the failover has waited for an announced reboot. That does not count towards `--max-loss`.
  /// - Parameter silence: for how long neither grantor has heard the primary.
  package func rebootWait(silentFor silence: Duration) -> Duration {
    hasAwaitedReboot ? min(silence, OrderedRestart.rebootLimit) : .zero
  }
}
