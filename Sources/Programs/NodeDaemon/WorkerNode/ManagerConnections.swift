import ClusterModel
import ClusterTLS
import Worker

/// Dials managers for this node's worker, always with the current certificate, and only within the node's cluster.
struct ManagerConnections: Sendable {
  let credentials: CurrentCredentials

  @Sendable func dial(_ address: String, for purpose: ManagerConnection.Purpose) throws -> ManagerConnection {
    let reach = ManagerReach(try HostPort(manager: address))
    let transport = try reach.transport(ManagerTLS(credentials, now: { .now }), sendsPings: purpose == .call)
    return ManagerConnection(transport, traffic: reach.traffic) { reach.reason }
  }
}
