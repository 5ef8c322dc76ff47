package import ClusterModel

/// Lets the proxy reach the published services. Each service shares a private network with the proxy. That network
/// exists only in the records sent to nodes, so publishing changes no task and connects no two stacks.
package struct IngressReach: Equatable {
  private var proxy: ServiceID?
  private var backends: Set<ServiceID> = []

  package init() {}

  init(_ published: [PublishedService], proxy: ServiceID) {
    backends = Set(published.compactMap(\.backend?.id))
    if !backends.isEmpty { self.proxy = proxy }
  }

  /// The records of the networks shared with the proxy. They are internal, so that a service with only internal
  /// networks stays confined.
  package var records: [NetworkRecord] { backends.map { .internalNetwork(Self.network(of: $0)) } }

  package func contains(_ service: ServiceID) -> Bool { backends.contains(service) }

  package func networks(of service: ServiceID) -> [String] {
    service == proxy ? backends.map(Self.network) : contains(service) ? [Self.network(of: service)] : []
  }

  /// Returns the record with the ingress's networks added, if it belongs to the proxy or a published service.
  package func extend(_ record: NetworkRecord) -> NetworkRecord {
    switch record {
    case .service(var service) where contains(service.id):
      // Keep the service's aliases: a middleware such as forwardAuth calls the service by the name used within its
      // stack.
      let aliases = Set(service.networks.flatMap(\.aliases)).sorted()
      service.networks.append(NetworkAttachment(name: Self.network(of: service.id), aliases: aliases))
      return .service(service)
    case .endpoint(var endpoint) where endpoint.service == proxy || contains(endpoint.service):
      endpoint.networks = (endpoint.networks + networks(of: endpoint.service)).sorted()
      return .endpoint(endpoint)
    default: return record
    }
  }

  /// The name of the network that the service shares with the proxy. User networks cannot contain a slash, so the name
  /// never clashes.
  private static func network(of service: ServiceID) -> String { "ingress/\(service)" }
}
