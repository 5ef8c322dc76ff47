package import ClusterModel
package import HostNetwork
import Listeners

/// Checks, on the leader's request, whether this node can reach other nodes' fallback ports (`OwnPort.secondPort`).
package struct PortProber: Sendable {
  private let node: NodeID
  private let mesh: Mesh?
  private let seedHosts: [String]

  /// - Parameter seeds: the managers that this node was started with, as `host:port`.
  package init(node: NodeID, mesh: Mesh?, seeds: [String] = []) {
    self.node = node
    self.mesh = mesh
    seedHosts = seeds.compactMap { HostPort($0)?.host }
  }

  /// See `NodeOperations.probePorts`.
  package func unreached(of probes: [PortProbe]) async -> [PortProbe] {
    await withTaskGroup(of: PortProbe?.self) { group in
      for probe in probes { group.addTask { await reaches(probe) ? nil : probe } }
      var unreached: [PortProbe] = []
      for await case let probe? in group { unreached.append(probe) }
      return unreached
    }
  }

  private func reaches(_ probe: PortProbe) async -> Bool {
    let port = probe.port
    if port.use == .mesh {
      guard let mesh else { return true }
      if probe.node == node { return await mesh.answerProbes(on: port.secondPort) }
      return await mesh.reaches(probe.node, on: port.secondPort)
    }
    async let usesAdvertisedHost = Self.accepts(port.port, onAnyOf: [probe.host])
    if await Self.accepts(port.secondPort, onAnyOf: [probe.host]) { return true }
    if await usesAdvertisedHost { return false }
    // The advertised host is unreachable. A worker behind NAT, for example, may reach a manager only at a seed address.
    return await Self.accepts(port.secondPort, onAnyOf: seedHosts)
  }

  private static func accepts(_ port: UInt16, onAnyOf hosts: [String]) async -> Bool {
    await withTaskGroup(of: Bool.self) { group in
      for host in hosts { group.addTask { await HostPort(host: host, port: Int(port)).acceptsConnections() } }
      return await group.contains(true)
    }
  }
}
