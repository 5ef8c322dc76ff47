package import ClusterModel

/// The fields of a standby group that its lease depends on.
package struct LeaseTerms: Hashable, Sendable {
  /// How long a grant lasts, from when the holder asked.
  package static let duration = Duration.seconds(12)
  /// How long a grantor counts a grant as valid. The margin allows for clocks whose rates differ by 8 %.
  package static let grantorDuration = Duration.seconds(13)
  package static let renewalInterval = Duration.seconds(2)

  package var epoch: UInt64
  package var generation: UInt64
  package var primary: NodeID
  package var standby: NodeID?
  package var isAutomatic: Bool
  /// The committed intent to promote the standby.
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
