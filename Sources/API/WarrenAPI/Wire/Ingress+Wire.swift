package import ClusterModel
import SwiftProtobuf
package import WarrenProto

extension IngressSettings {
  package init(wire: Warren_V1_IngressSettings) {
    self.init(email: wire.email)
    acmeServer = wire.acmeServer
    acmeCA = wire.acmeCa
    image = wire.image
    constraints = wire.constraints
    trustedProxies = wire.trustedProxies
    privateClients = wire.privateClients
    address = FloatingAddress(wire: wire.address)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_IngressSettings {
    .with {
      $0.email = email
      $0.acmeServer = acmeServer
      $0.acmeCa = acmeCA
      $0.image = image
      $0.constraints = constraints
      $0.trustedProxies = trustedProxies
      $0.privateClients = privateClients
      if let address { $0.address = address.wire }
      $0.restore(unknown)
    }
  }
}

extension HTTPSName {
  init(wire: Warren_V1_HTTPSName) throws(WarrenError) {
    guard let port = UInt16(exactly: wire.port) else {
      throw .invalid("port \(wire.port) of \(wire.host.quoted) is not valid", "it is too high", "use 1 to 65535")
    }
    self.init(host: wire.host, port: port)
  }

  var wire: Warren_V1_HTTPSName {
    .with {
      $0.host = host
      $0.port = UInt32(port)
    }
  }
}

extension IngressRecord {
  /// Nil for a record that this version cannot read.
  package init?(wire: Warren_V1_IngressRecord) {
    switch wire.record {
    case .route(let message):
      guard let address = IPv4Address(message.virtualIp) else { return nil }
      var route = IngressRoute(id: ServiceID(message.serviceID), name: message.name, virtualIP: address)
      route.hosts = message.hosts.compactMap { try? HTTPSName(wire: $0) }
      route.labels = message.labels
      route.plainHosts = message.plainHosts.compactMap { try? HTTPSName(wire: $0) }
      route.usesGRPC = message.grpc
      route.isBehindProxy = message.behindProxy
      route.privateRules = message.privateRules
      route.privateClients = message.privateClients
      self = .route(route)
    case .certificate(let message):
      self = .certificate(ProxyCertificate(id: message.id, chain: message.chain, key: message.key))
    case .accountThumbprint(let thumbprint): self = .account(thumbprint: thumbprint)
    case .address(let message):
      guard let plan = AddressPlan(wire: message) else { return nil }
      self = .address(plan)
    case .hasPeers_p: self = .peers
    case nil: return nil
    }
  }

  package var wire: Warren_V1_IngressRecord {
    .with {
      switch self {
      case .route(let route):
        $0.route.serviceID = route.id.rawValue
        $0.route.name = route.name
        $0.route.virtualIp = route.virtualIP.description
        $0.route.hosts = route.hosts.map(\.wire)
        $0.route.labels = route.labels
        $0.route.plainHosts = route.plainHosts.map(\.wire)
        $0.route.grpc = route.usesGRPC
        $0.route.behindProxy = route.isBehindProxy
        $0.route.privateRules = route.privateRules
        $0.route.privateClients = route.privateClients
      case .certificate(let certificate):
        $0.certificate.id = certificate.id
        $0.certificate.chain = certificate.chain
        $0.certificate.key = certificate.key
      case .account(let thumbprint): $0.accountThumbprint = thumbprint
      case .address(let plan): $0.address = plan.wire
      case .peers: $0.hasPeers_p = true
      }
    }
  }
}
