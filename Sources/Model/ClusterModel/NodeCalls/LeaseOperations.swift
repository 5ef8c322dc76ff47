/// The call that the leader makes to the lease grantor on a standby's node.
package protocol LeaseOperations: Sendable {
  func grantorStatus(ofGroup group: String) async throws -> GrantorStatus
}

extension VolumeOperations {
  package var leases: (any LeaseOperations)? { nil }
}
