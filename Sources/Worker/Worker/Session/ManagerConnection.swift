package import ClusterModel
package import GRPCNIOTransportHTTP2Posix
package import GRPCSupport

/// A gRPC transport to one manager, with the traffic count and the connection error that gRPC does not expose.
package struct ManagerConnection: Sendable {
  package enum Purpose: Sendable {
    /// A worker session. The manager sends heartbeats on it, so the connection needs no keepalive pings.
    case session
    case call
  }

  let transport: HTTP2ClientTransport.Posix
  let traffic: ConnectionTraffic
  /// Why the connection could not be made, if that is known.
  let failure: @Sendable () -> WarrenError?

  package init(
    _ transport: HTTP2ClientTransport.Posix, traffic: ConnectionTraffic = ConnectionTraffic(),
    failure: @escaping @Sendable () -> WarrenError? = { nil }
  ) {
    self.transport = transport
    self.traffic = traffic
    self.failure = failure
  }
}
