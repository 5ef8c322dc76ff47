package import ClusterModel
import FoundationEssentials
import SwiftProtobuf
package import WarrenProto

extension NetworkRecord {
  /// Nil for a record that this version cannot read.
  package init?(wire: Warren_V1_NetworkRecord) {
    let record: NetworkRecord? =
      switch wire.record {
      case .range(let text): (try? ClusterRange(text)).map(Self.range)
      case .peer(let peer): MeshPeer(wire: peer).map(Self.peer)
      case .internalNetwork(let name): .internalNetwork(name)
      case .service(let service): ServiceRecord(wire: service).map(Self.service)
      case .endpoint(let endpoint): TaskEndpoint(wire: endpoint).map(Self.endpoint)
      case nil: nil
      }
    guard let record else { return nil }
    self = record
  }

  package var wire: Warren_V1_NetworkRecord {
    .with {
      switch self {
      case .range(let range): $0.range = range.description
      case .peer(let peer): $0.peer = peer.wire
      case .internalNetwork(let name): $0.internalNetwork = name
      case .service(let service): $0.service = service.wire
      case .endpoint(let endpoint): $0.endpoint = endpoint.wire
      }
    }
  }
}

extension MeshPeer {
  fileprivate init?(wire: Warren_V1_MeshPeer) {
    self.init(
      id: NodeID(wire.nodeID), publicKey: Array(wire.publicKey), port: UInt16(clamping: wire.port), hosts: wire.hosts,
      blocks: wire.blocks.compactMap { try? IPv4Subnet($0) }, relayLane: wire.relayLane == 0 ? nil : Int(wire.relayLane)
    )
  }

  fileprivate var wire: Warren_V1_MeshPeer {
    .with {
      ($0.nodeID, $0.publicKey, $0.port, $0.hosts) = (id.rawValue, Data(publicKey), UInt32(port), hosts)
      ($0.blocks, $0.relayLane) = (blocks.map(\.description), UInt32(relayLane ?? 0))
    }
  }
}

extension ServiceRecord {
  fileprivate init?(wire: Warren_V1_ServiceRecord) {
    guard let address = IPv4Address(wire.virtualIp) else { return nil }
    self.init(
      id: ServiceID(wire.id), name: wire.name, virtualIP: address,
      networks: wire.networks.map(NetworkAttachment.init(wire:)))
    isRoundRobin = wire.roundRobin
  }

  fileprivate var wire: Warren_V1_ServiceRecord {
    .with {
      ($0.id, $0.name, $0.virtualIp, $0.networks, $0.roundRobin) = (
        id.rawValue, name, virtualIP.description, networks.map(\.wire), isRoundRobin
      )
    }
  }
}

extension TaskEndpoint {
  fileprivate init?(wire: Warren_V1_TaskEndpoint) {
    guard let address = IPv4Address(wire.address) else { return nil }
    self.init(id: TaskID(wire.taskID), service: ServiceID(wire.serviceID), node: NodeID(wire.nodeID), address: address)
    (slot, hostname, networks) = (Int(wire.slot), wire.hostname, wire.networks)
    hasOwnDNS = wire.ownDns
    isInStack = wire.inStack
    isRunning = wire.running
    isStandby = wire.standby
    fixedAddress = IPv4Address(wire.fixedAddress)
    meshPorts = wire.meshPorts.compactMap { try? PublishedPort(wire: $0) }
    state = State(rawValue: UInt8(clamping: wire.state.rawValue)) ?? .notReady
  }

  fileprivate var wire: Warren_V1_TaskEndpoint {
    .with {
      ($0.taskID, $0.serviceID, $0.nodeID, $0.address) = (
        id.rawValue, service.rawValue, node.rawValue, address.description
      )
      ($0.slot, $0.hostname, $0.networks) = (UInt32(clamping: slot), hostname, networks)
      ($0.meshPorts, $0.state, $0.ownDns) = (meshPorts.map(\.wire), .init(state), hasOwnDNS)
      $0.inStack = isInStack
      $0.running = isRunning
      $0.standby = isStandby
      $0.fixedAddress = fixedAddress?.description ?? ""
    }
  }
}
