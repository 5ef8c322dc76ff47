/// One item of the state that a node needs for its ingress proxy. Nodes without a proxy get none.
package enum IngressRecord: Hashable, Sendable, Identifiable {
  case route(IngressRoute)
  case certificate(ProxyCertificate)
  /// The thumbprint of the ACME account's key (RFC 7638), with which the node answers challenges.
  case account(thumbprint: String)
  case address(AddressPlan)
  /// Marks that other nodes may also run the proxy. The proxy's health check then includes the node's connectivity
  /// (`AddressFitness`), so that a load balancer can choose another node.
  case peers

  package var id: String {
    switch self {
    case .route(let route): "route/\(route.id)"
    case .certificate(let certificate): "certificate/\(certificate.id)"
    case .account: "account"
    case .address: "address"
    case .peers: "peers"
    }
  }
}

/// A service as the proxy sees it.
package struct IngressRoute: Hashable, Sendable, Identifiable {
  package var id: ServiceID
  package var name: String
  package var virtualIP: IPv4Address
  /// The names served over HTTPS. Port 0 means that the container's port is unknown, and the proxy answers 503.
  package var hosts: [HTTPSName] = []
  /// The names served on port 80.
  package var plainHosts: [HTTPSName] = []
  package var usesGRPC = false
  /// Whether a trusted reverse proxy is in front of the ingress. If so, port 80 also serves the HTTPS requests that the
  /// reverse proxy has decrypted and forwarded.
  package var isBehindProxy = false
  /// The service's Traefik labels, adapted to the ingress.
  package var labels: [String: String] = [:]
  /// Traefik's matchers of the names that only private clients get.
  package var privateRules: [String] = []
  /// `IngressSettings.privateClients`, if the route has such names.
  package var privateClients: [String] = []

  package init(id: ServiceID, name: String, virtualIP: IPv4Address) {
    self.id = id
    self.name = name
    self.virtualIP = virtualIP
  }
}

/// A certificate chain and its private key, both as PEM.
package struct ProxyCertificate: Hashable, Sendable, Identifiable, CustomStringConvertible {
  package var id: String
  package var chain: String
  package var key: String

  package init(id: String, chain: String, key: String) {
    self.id = id
    self.chain = chain
    self.key = key
  }

  /// Only the id, so that the private key stays out of logs.
  package var description: String { "certificate \(id)" }
}
