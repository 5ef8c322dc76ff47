package import ClusterModel
import FoundationEssentials
package import WarrenProto

extension IngressCertificate {
  package init(wire: Warren_V1_IngressCertificate) throws(WarrenError) {
    let source = try Source(wire: wire.source, default: .automatic, field: "IngressCertificate.source")
    self.init(id: ID(wire.id), names: wire.names, source: source)
    meta = Meta(wire: wire.meta)
    if wire.hasDns { dns = DNSChallenge(wire: wire.dns) }
    if wire.hasIssued { issued = IssuedCertificate(wire: wire.issued) }
    if wire.hasFailure { failure = OrderFailure(wire: wire.failure) }
    isOrdering = wire.ordering
    isRequested = wire.requested
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_IngressCertificate {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.names = names
      $0.source = Warren_V1_CertificateSource(source)
      if let dns { $0.dns = dns.wire }
      if let issued { $0.issued = issued.wire }
      if let failure { $0.failure = failure.wire }
      $0.ordering = isOrdering
      $0.requested = isRequested
      $0.restore(unknown)
    }
  }
}

extension DNSChallenge {
  package init(wire: Warren_V1_DNSChallenge) {
    self.init(provider: wire.provider)
    secret = wire.secret
    resolvers = wire.resolvers
    skipsPropagationCheck = wire.skipPropagationCheck
  }

  package var wire: Warren_V1_DNSChallenge {
    .with {
      $0.provider = provider
      $0.secret = secret
      $0.resolvers = resolvers
      $0.skipPropagationCheck = skipsPropagationCheck
    }
  }
}

extension IssuedCertificate {
  init(wire: Warren_V1_CertificateChain) {
    self.init()
    chain = wire.chain
    sealedKey = Array(wire.sealedKey)
    names = wire.names
    notBefore = Timestamp(wire: wire.notBefore)
    notAfter = Timestamp(wire: wire.notAfter)
    issuer = wire.issuer
    serial = wire.serial
    server = wire.server
    storedAt = Timestamp(wire: wire.storedAt)
    if wire.hasRenewAt { renewAt = Timestamp(wire: wire.renewAt) }
  }

  var wire: Warren_V1_CertificateChain {
    .with {
      $0.chain = chain
      $0.sealedKey = Data(sealedKey)
      $0.names = names
      $0.notBefore = notBefore.wire
      $0.notAfter = notAfter.wire
      $0.issuer = issuer
      $0.serial = serial
      $0.server = server
      $0.storedAt = storedAt.wire
      if let renewAt { $0.renewAt = renewAt.wire }
    }
  }
}

extension OrderFailure {
  init(wire: Warren_V1_OrderFailure) {
    self.init(since: Timestamp(wire: wire.since))
    cause = wire.cause
    detail = wire.detail
    count = Int(wire.count)
    lastAt = Timestamp(wire: wire.lastAt)
    inputs = wire.inputs
    if wire.hasAddresses { addresses = wire.addresses }
  }

  var wire: Warren_V1_OrderFailure {
    .with {
      $0.cause = cause
      $0.detail = detail
      $0.count = UInt32(clamping: count)
      $0.since = since.wire
      $0.lastAt = lastAt.wire
      $0.inputs = inputs
      if let addresses { $0.addresses = addresses }
    }
  }
}

extension ACMEAccount {
  package init(wire: Warren_V1_ACMEAccount) {
    self.init(id: ID(wire.id))
    meta = Meta(wire: wire.meta)
    email = wire.email
    sealedKey = Array(wire.sealedKey)
    thumbprint = wire.thumbprint
    orders = wire.orders.map(Order.init(wire:))
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_ACMEAccount {
    .with {
      $0.id = id.rawValue
      $0.meta = meta.wire
      $0.email = email
      $0.sealedKey = Data(sealedKey)
      $0.thumbprint = thumbprint
      $0.orders = orders.map(\.wire)
      $0.restore(unknown)
    }
  }
}

extension ACMEAccount.Order {
  init(wire: Warren_V1_ACMEOrder) {
    self.init(names: wire.names, server: wire.server, startedAt: Timestamp(wire: wire.startedAt))
    if wire.hasLifetime { lifetime = Duration(wire: wire.lifetime) }
  }

  var wire: Warren_V1_ACMEOrder {
    .with {
      $0.names = names
      $0.server = server
      $0.startedAt = startedAt.wire
      if let lifetime { $0.lifetime = lifetime.wire }
    }
  }
}
