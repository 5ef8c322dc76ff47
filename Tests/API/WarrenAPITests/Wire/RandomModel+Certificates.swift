import ClusterModel

extension RandomModel {
  mutating func ingressCertificate() -> IngressCertificate {
    var value = IngressCertificate(id: .init(text()), names: texts(), source: pick(IngressCertificate.Source.allCases))
    value.meta = meta()
    value.dns = optional { $0.dnsChallenge() }
    value.issued = optional { $0.issuedCertificate() }
    value.failure = optional { $0.orderFailure() }
    value.isOrdering = bool()
    value.isRequested = bool()
    value.unknown = unknown()
    return value
  }

  mutating func acmeAccount() -> ACMEAccount {
    var value = ACMEAccount(id: .init(text()))
    value.meta = meta()
    value.email = text()
    value.sealedKey = bytes()
    value.thumbprint = text()
    value.orders = list { $0.acmeOrder() }
    value.unknown = unknown()
    return value
  }

  private mutating func acmeOrder() -> ACMEAccount.Order {
    var value = ACMEAccount.Order(names: texts(), server: text(), startedAt: time())
    value.lifetime = optional { $0.duration() }
    return value
  }

  private mutating func dnsChallenge() -> DNSChallenge {
    var value = DNSChallenge(provider: text())
    value.secret = text()
    value.resolvers = texts()
    value.skipsPropagationCheck = bool()
    return value
  }

  private mutating func issuedCertificate() -> IssuedCertificate {
    var value = IssuedCertificate()
    value.chain = text()
    value.sealedKey = bytes()
    value.names = texts()
    value.notBefore = time()
    value.notAfter = time()
    value.issuer = text()
    value.serial = text()
    value.server = text()
    value.storedAt = time()
    value.renewAt = optional { $0.time() }
    return value
  }

  private mutating func orderFailure() -> OrderFailure {
    var value = OrderFailure(since: time())
    value.cause = text()
    value.detail = text()
    value.count = count()
    value.lastAt = time()
    value.inputs = text()
    value.addresses = optional { $0.text() }
    return value
  }
}
