import ClusterModel
import ClusterSecurity
import HostNetwork
import Logging

extension DaemonConfiguration {
  func network() throws -> NetworkConfiguration {
    NetworkConfiguration(
      bridge: bridge, subnet: try IPv4Subnet(subnet), stateDirectory: "\(dataDirectory)/network",
      nameServers: nameServers)
  }

  func underlay(publicKey: [UInt8], port: UInt16 = Underlay.defaultPort) throws -> Underlay {
    var underlay = Underlay(publicKey: publicKey, port: port, beside: try network())
    underlay.remoteHosts = RemoteHosts.find(nameServers: nameServers)
    return underlay
  }

  /// Returns this node's record with its IP routes, so that the manager can detect an overlap with the cluster's range.
  func joiningNode() throws -> ClusterNode {
    var node = try node()
    // Send a dummy WireGuard key, which the manager does not store. The real key is sent with the first session.
    node.description.underlay = try underlay(publicKey: [UInt8](repeating: 0, count: 32))
    return node
  }

  func meshSettings(_ key: MeshKey, managers: [String] = []) -> Mesh.Settings {
    var settings = Mesh.Settings(
      device: runsContainers ? LinkNames(bridge: bridge).mesh : LinkNames.relay(of: nodeID), privateKey: key.privateKey,
      endpointsFile: "\(dataDirectory)/network/endpoints.json")
    (settings.port, settings.isRelayOnly, settings.managerHosts) = (
      meshPort, !runsContainers, managers.compactMap { HostPort($0)?.host }
    )
    return settings
  }

  /// - Throws: `failedPrecondition` when the range overlaps a route of this machine.
  func check(range: ClusterRange?) throws {
    guard let range, let route = HostRoutes.occupied(beside: try network()).first(where: range.subnet.overlaps) else {
      return
    }
    throw WarrenError(
      .failedPrecondition,
      "--cluster-range \(range) overlaps \(route), which this machine uses; choose another, or leave the option out")
  }

  /// Prepares the containers' network before its settings are stored. The subnet must be free on this machine, and an
  /// earlier network with other settings is removed if no container uses it.
  ///
  /// - Parameter earlier: the node's previous configuration; nil for a new node.
  func takeNetwork(after earlier: DaemonConfiguration?, logger: Logger) async throws {
    guard runsContainers else { return }
    let wanted = try network()
    let before = try earlier.flatMap { $0.runsContainers ? try $0.network() : nil }
    // Check the routes only if the network has changed. A conflicting route that was added later is only logged, so
    // that the node still starts.
    if before?.bridge != wanted.bridge || before?.subnet != wanted.subnet {
      try HostRoutes.check(wanted, ignoring: Set([earlier?.bridge].compactMap { $0 }))
    }
    if let before { try await NodeNetwork.change(from: before, to: wanted, logger: logger) }
  }
}
