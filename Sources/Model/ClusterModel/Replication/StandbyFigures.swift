/// The metrics of one volume's standby.
package struct StandbyFigures: Sendable {
  /// Nil without a copy.
  package var replica: Replica?
  /// Nil unless the volume has a standby server, or should have one.
  package var isInSync: Bool?

  package init(replica: Replica?, isInSync: Bool?) {
    self.replica = replica
    self.isInSync = isInSync
  }
}
