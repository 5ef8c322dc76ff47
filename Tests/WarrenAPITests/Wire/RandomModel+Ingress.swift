import ClusterModel

extension RandomModel {
  mutating func ingressSettings() -> IngressSettings {
    var value = IngressSettings(email: text())
    value.acmeServer = text()
    value.acmeCA = text()
    value.image = text()
    value.constraints = texts()
    value.unknown = unknown()
    return value
  }

  mutating func httpsName() -> HTTPSName { HTTPSName(host: text(), port: port()) }

  mutating func ingressRecord() -> IngressRecord {
    var route = IngressRoute(id: ServiceID(text()), name: text(), virtualIP: IPv4Address(rawValue: UInt32(count())))
    route.hosts = list { $0.httpsName() }
    route.labels = labels()
    let certificate = ProxyCertificate(id: text(), chain: text(), key: text())
    return pick([.route(route), .certificate(certificate), .account(thumbprint: text())])
  }
}
