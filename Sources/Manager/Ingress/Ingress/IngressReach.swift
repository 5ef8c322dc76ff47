package import ClusterModel

/// Lets the proxy reach the published services. Each shares a network with the proxy alone, which exists only in the
/// records that nodes are sent. So publishing changes no task and joins no two stacks.
package struct IngressReach: Equatable {
  private var proxy: ServiceID?
  private var backends: Set<ServiceID> = []

  package init() {}

  init(_ published: [PublishedService], proxy: ServiceID) {
    backends = Set(published.compactMap(\.backend?.id))
    if !backends.isEmpty { self.proxy = proxy }
  }

  /// The networks are internal, so that a service in internal networks only stays confined.
  package var records: [NetworkRecord] { backends.map { .internalNetwork(Self.network(of: $0)) } }

  package func contains(_ service: ServiceID) -> Bool { backends.contains(service) }

  package func networks(of service: ServiceID) -> [String] {
    service == proxy ? backends.map(Self.network) : contains(service) ? [Self.network(of: service)] : []
  }

  /// The record with its further networks.
  package func extend(_ record: NetworkRecord) -> NetworkRecord {
    switch record {
    case .service(var service) where contains(service.id):
      // A middleware such as forwardAuth names a service as its own stack does.
      let aliases = Set(service.networks.flatMap(\.aliases)).sorted()
      service.networks.append(NetworkAttachment(name: Self.network(of: service.id), aliases: aliases))
      return .service(service)
    case .endpoint(var endpoint) where endpoint.service == proxy || contains(endpoint.service):
      endpoint.networks = (endpoint.networks + networks(of: endpoint.service)).sorted()
      return .endpoint(endpoint)
    default: return record
    }
  }

  /// No user's network has a slash in its name.
  private static func network(of service: ServiceID) -> String { "ingress/\(service)" }
}
