package import ClusterModel
import FoundationEssentials
import SwiftProtobuf
package import WarrenProto

extension ClusterNetwork {
  package init(wire: Warren_V1_Network) {
    self.init(id: Identifier(wire.id), name: wire.name)
    (meta, labels, isInternal, bindings) = (Meta(wire: wire.meta), wire.labels, wire.internal, wire.bindings)
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Network {
    .with {
      ($0.id, $0.meta, $0.name) = (id.rawValue, meta.wire, name)
      ($0.labels, $0.internal, $0.bindings) = (labels, isInternal, bindings)
      $0.restore(unknown)
    }
  }
}

extension NetworkAttachment {
  init(wire: Warren_V1_NetworkAttachment) {
    self.init(name: wire.name, aliases: wire.aliases, address: IPv4Address(wire.address))
  }

  var wire: Warren_V1_NetworkAttachment {
    .with {
      $0.name = name
      $0.aliases = aliases
      $0.address = address?.description ?? ""
    }
  }
}

extension Underlay {
  init(wire: Warren_V1_Underlay) {
    self.init(publicKey: Array(wire.publicKey), port: UInt16(clamping: wire.port))
    (addresses, firewallProblem) = (wire.addresses, wire.firewallProblem)
    routes = wire.routes.compactMap { try? IPv4Subnet($0) }
    remoteHosts = wire.remoteHosts.compactMap { IPv4Address($0) }
    unknown = UnknownFields(of: wire)
  }

  var wire: Warren_V1_Underlay {
    .with {
      ($0.publicKey, $0.port, $0.addresses) = (Data(publicKey), UInt32(port), addresses)
      ($0.routes, $0.firewallProblem) = (routes.map(\.description), firewallProblem)
      $0.remoteHosts = remoteHosts.map(\.description)
      $0.restore(unknown)
    }
  }
}

extension MeshPeerStatus {
  package init(wire: Warren_V1_Peer) throws(WarrenError) {
    self.init(peer: NodeID(wire.peerID), path: try Path(wire: wire.path, default: .idle, field: "Peer.path"))
    (endpoint, mtu) = (wire.endpoint, Int(wire.mtu))
    relay = NodeID(wire: wire.relayID)
    if wire.hasLastHandshake { lastHandshake = Timestamp(wire: wire.lastHandshake) }
    if wire.hasRoundTrip { roundTrip = Duration(wire: wire.roundTrip) }
  }

  package func wire(on node: NodeID) -> Warren_V1_Peer {
    .with {
      ($0.nodeID, $0.peerID, $0.path) = (node.rawValue, peer.rawValue, Warren_V1_PeerPath(path))
      ($0.endpoint, $0.relayID, $0.mtu) = (endpoint, relay?.rawValue ?? "", UInt32(clamping: mtu))
      if let lastHandshake { $0.lastHandshake = lastHandshake.wire }
      if let roundTrip { $0.roundTrip = roundTrip.wire }
    }
  }
}
