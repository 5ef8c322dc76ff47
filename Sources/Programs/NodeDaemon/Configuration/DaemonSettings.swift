package import ClusterModel

/// A node's command-line options, as stored in its data directory. Nil means not given, so the default applies.
package struct DaemonSettings: Codable, Sendable, Equatable {
  package var managerOnly: Bool?
  package var bindAddress: String?
  package var apiAddress: String?
  package var advertiseAddress: String?
  package var socket: String?
  package var nanoCPUs: Int64?
  package var memoryBytes: Int64?
  package var labels: [String: String]?
  package var containerdAddress: String?
  package var containerdNamespace: String?
  package var meshPort: UInt16?
  package var subnet: String?
  package var bridge: String?
  package var nameServers: [String]?
  package var metricsAddress: String?
  package var raftProfile: String?
  package var nodeDownSeconds: Double?
  package var drainsOnStop: Bool?
  package var logDriver: ContainerOptions.LogDriver?
  package var keepsUsageHistory: Bool?
  /// The manager addresses that were passed to this worker, as `host:port`.
  var managers: [String]?
  /// The listeners that stay on their second port, because Swarm had their default port when the manager was set up.
  var besideSwarm: [OwnPort.Use]?
  /// Whether the node was promoted or demoted. If so, its original command line starts it in the new role.
  var changedRole: Bool?
  /// The hash of the join token that the node was last started with. It lets the node restart with the same token even
  /// after the cluster has replaced the certificate authority that the token names.
  var joined: String?

  /// Returns these settings, with each missing value taken from `earlier`.
  func completed(by earlier: DaemonSettings) -> DaemonSettings {
    DaemonSettings(
      managerOnly: managerOnly ?? earlier.managerOnly, bindAddress: bindAddress ?? earlier.bindAddress,
      apiAddress: apiAddress ?? earlier.apiAddress,
      advertiseAddress: advertiseAddress ?? earlier.advertiseAddress, socket: socket ?? earlier.socket,
      nanoCPUs: nanoCPUs ?? earlier.nanoCPUs,
      memoryBytes: memoryBytes ?? earlier.memoryBytes,
      labels: labels ?? earlier.labels, containerdAddress: containerdAddress ?? earlier.containerdAddress,
      containerdNamespace: containerdNamespace ?? earlier.containerdNamespace,
      meshPort: meshPort ?? earlier.meshPort, subnet: subnet ?? earlier.subnet,
      bridge: bridge ?? earlier.bridge, nameServers: nameServers ?? earlier.nameServers,
      metricsAddress: metricsAddress ?? earlier.metricsAddress,
      raftProfile: raftProfile ?? earlier.raftProfile, nodeDownSeconds: nodeDownSeconds ?? earlier.nodeDownSeconds,
      drainsOnStop: drainsOnStop ?? earlier.drainsOnStop, logDriver: logDriver ?? earlier.logDriver,
      keepsUsageHistory: keepsUsageHistory ?? earlier.keepsUsageHistory,
      managers: managers ?? earlier.managers, besideSwarm: besideSwarm ?? earlier.besideSwarm,
      changedRole: changedRole ?? earlier.changedRole,
      joined: joined ?? earlier.joined)
  }
}

extension DaemonSettings {
  package static let empty = DaemonSettings()
}
