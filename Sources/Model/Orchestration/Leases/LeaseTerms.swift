package import ClusterModel

/// The fields of a standby group that its lease depends on.
package struct LeaseTerms: Hashable, Sendable {
  /// How long a lease lasts, measured from when the primary sent its request.
  package static let duration = Duration.seconds(12)
  /// How long the granting node treats a lease as valid. The extra second allows for clock rates that differ by 8 %.
  package static let grantorDuration = Duration.seconds(13)
  package static let renewalInterval = Duration.seconds(2)

  package var epoch: UInt64
  package var generation: UInt64
  package var primary: NodeID
  package var standby: NodeID?
  package var isAutomatic: Bool
  /// The failover operation that is promoting the standby, if one has been committed.
  package var promotion: OperationID?

  package init(
    epoch: UInt64, generation: UInt64, primary: NodeID, standby: NodeID?, isAutomatic: Bool,
    promotion: OperationID? = nil
  ) {
    self.epoch = epoch
    self.generation = generation
    self.primary = primary
    self.standby = standby
    self.isAutomatic = isAutomatic
    self.promotion = promotion
  }
}
