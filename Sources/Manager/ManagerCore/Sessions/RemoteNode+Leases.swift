import ClusterModel
import WarrenAPI
import WarrenProto

extension RemoteNode: LeaseOperations {
  var leases: (any LeaseOperations)? { self }

  func grantorStatus(ofGroup group: String) async throws -> GrantorStatus {
    let outputs = try await begin(.getGrantorStatus(group))
    guard case .grantorStatus(let status)? = try await outputs.next() else { throw ConnectedWorkers.lost(node) }
    return GrantorStatus(wire: status)
  }
}
