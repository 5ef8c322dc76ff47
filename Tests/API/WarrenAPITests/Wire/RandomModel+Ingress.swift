import ClusterModel

extension RandomModel {
  mutating func ingressSettings() -> IngressSettings {
    var value = IngressSettings(email: text())
    value.acmeServer = text()
    value.acmeCA = text()
    value.image = text()
    value.constraints = texts()
    value.trustedProxies = texts()
    value.privateClients = texts()
    let ip = floatingIP()
    value.address = optional { _ in FloatingAddress(ip: ip, subnet: IPv4Subnet(address: ip, prefixLength: 24)) }
    value.unknown = unknown()
    return value
  }

  private mutating func floatingIP() -> IPv4Address { IPv4Address(rawValue: UInt32(count())) }

  mutating func addressStatus() -> AddressStatus {
    AddressStatus(ip: floatingIP(), state: pick(AddressStatus.State.allCases), detail: text())
  }

  mutating func httpsName() -> HTTPSName { HTTPSName(host: text(), port: port()) }

  mutating func ingressRecord() -> IngressRecord {
    var route = IngressRoute(id: ServiceID(text()), name: text(), virtualIP: IPv4Address(rawValue: UInt32(count())))
    route.hosts = list { $0.httpsName() }
    route.labels = labels()
    route.plainHosts = list { $0.httpsName() }
    route.usesGRPC = bool()
    route.isBehindProxy = bool()
    route.privateRules = texts()
    route.privateClients = texts()
    let certificate = ProxyCertificate(id: text(), chain: text(), key: text())
    let plan = AddressPlan(ip: floatingIP(), peers: list { $0.floatingIP() })
    return pick([.route(route), .certificate(certificate), .account(thumbprint: text()), .address(plan), .peers])
  }
}
