import ClusterModel
import ClusterTLS
import Worker

/// How this node's worker connects to managers: each time with the certificate that it has then, and only to managers
/// of its cluster.
struct ManagerConnections: Sendable {
  let credentials: CurrentCredentials

  @Sendable func dial(_ address: String, for purpose: ManagerConnection.Purpose) throws -> ManagerConnection {
    let reach = ManagerReach(try HostPort(manager: address))
    let transport = try reach.transport(ManagerTLS(credentials, now: { .now }), sendsPings: purpose == .call)
    return ManagerConnection(transport, traffic: reach.traffic) { reach.reason }
  }
}
