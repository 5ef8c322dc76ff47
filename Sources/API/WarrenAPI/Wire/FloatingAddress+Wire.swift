package import ClusterModel
package import WarrenProto

extension FloatingAddress {
  init?(wire: Warren_V1_FloatingAddress) {
    guard let ip = IPv4Address(wire.ip), let subnet = try? IPv4Subnet(wire.subnet) else { return nil }
    self.init(ip: ip, subnet: subnet)
  }

  var wire: Warren_V1_FloatingAddress {
    .with {
      $0.ip = ip.description
      $0.subnet = subnet.description
    }
  }
}

extension AddressPlan {
  init?(wire: Warren_V1_AddressPlan) {
    guard let ip = IPv4Address(wire.ip) else { return nil }
    self.init(ip: ip, peers: wire.peers.compactMap { IPv4Address($0) })
  }

  var wire: Warren_V1_AddressPlan {
    .with {
      $0.ip = ip.description
      $0.peers = peers.map(\.description)
    }
  }
}

extension AddressStatus {
  init?(wire: Warren_V1_AddressStatus) {
    guard let ip = IPv4Address(wire.ip) else { return nil }
    let state = State(rawValue: UInt8(clamping: wire.state.rawValue)) ?? .failed
    self.init(ip: ip, state: state, detail: wire.detail.clipped(toBytes: 700))
  }

  var wire: Warren_V1_AddressStatus {
    .with {
      $0.ip = ip.description
      $0.state = Warren_V1_AddressState(state)
      $0.detail = detail
    }
  }
}

extension AddressProbe {
  package init(wire: Warren_V1_AddressProbe) {
    self.init()
    subnet = try? IPv4Subnet(wire.subnet)
    answeredBy = wire.answeredBy.clipped(toBytes: 64)
    isLocal = wire.local
    isHeld = wire.held
    hasKeepalived = wire.keepalivedInstalled
  }

  package var wire: Warren_V1_AddressProbe {
    .with {
      $0.subnet = subnet?.description ?? ""
      $0.answeredBy = answeredBy
      $0.local = isLocal
      $0.held = isHeld
      $0.keepalivedInstalled = hasKeepalived
    }
  }
}
