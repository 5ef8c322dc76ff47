import ClusterModel
import ClusterTLS
import Worker

/// Connects this node's worker to the managers of its own cluster, always with the node's current certificate.
struct ManagerConnections: Sendable {
  let credentials: CurrentCredentials

  @Sendable func dial(_ address: String, for purpose: ManagerConnection.Purpose) throws -> ManagerConnection {
    let reach = ManagerReach(try HostPort(manager: address))
    let transport = try reach.transport(ManagerTLS(credentials, now: { .now }), sendsPings: purpose == .call)
    return ManagerConnection(transport, traffic: reach.traffic) { reach.reason }
  }
}
