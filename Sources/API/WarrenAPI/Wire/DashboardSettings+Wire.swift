package import ClusterModel
import FoundationEssentials
import SwiftProtobuf
package import WarrenProto

extension DashboardSettings {
  init(wire: Warren_V1_DashboardSettings) throws(WarrenError) {
    self.init(sealedKeys: Array(wire.sealedKeys))
    host = wire.host
    listen = HostPort(wire.listen, allowsNoHost: true) ?? Self.defaultListen
    proxyURL = wire.proxyURL
    linksByAddress = wire.linksByAddress
    invitations = try wire.invitations.map(Invitation.init(wire:))
    unknown = UnknownFields(of: wire)
  }

  var wire: Warren_V1_DashboardSettings {
    .with {
      $0.host = host
      $0.listen = listen.description
      $0.proxyURL = proxyURL
      $0.linksByAddress = linksByAddress
      $0.sealedKeys = Data(sealedKeys)
      $0.invitations = invitations.map(\.wire)
      $0.restore(unknown)
    }
  }
}

extension Invitation {
  fileprivate init(wire: Warren_V1_Invitation) throws(WarrenError) {
    self.init(name: wire.name, role: try IssuedContext.Role(wire: wire.role))
    codeHash = wire.codeHash
    stacks = wire.stacks
    issuer = wire.issuer
    issuerSerial = wire.issuerSerial.isEmpty ? nil : wire.issuerSerial
    expiresAt = Timestamp(wire: wire.expiresAt)
    if wire.hasValidity { validity = Duration(wire: wire.validity) }
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Invitation {
    .with {
      $0.codeHash = codeHash
      $0.name = name
      $0.role = role.wire
      $0.stacks = stacks
      $0.issuer = issuer
      $0.issuerSerial = issuerSerial ?? ""
      $0.expiresAt = expiresAt.wire
      if let validity { $0.validity = validity.wire }
      $0.restore(unknown)
    }
  }
}
