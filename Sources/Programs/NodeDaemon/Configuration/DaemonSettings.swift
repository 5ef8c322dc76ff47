package import ClusterModel

/// What was said on the command line about a node, kept in its data directory. Nil: not said, so the default holds.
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
  /// Has no effect. It stays in the file for a return to Warren 0.1.0.
  package var cniPaths: [String]?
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
  /// Of a worker: the managers it was told of, `host:port`.
  var managers: [String]?
  /// The node was promoted or demoted: the command that it was made with runs what it is now.
  var changedRole: Bool?
  /// Hash of the token that the node was last started with: it resumes the node also when the authority that it names
  /// has been replaced.
  var joined: String?

  /// What is said now, completed by what was said before.
  func completed(by earlier: DaemonSettings) -> DaemonSettings {
    DaemonSettings(
      managerOnly: managerOnly ?? earlier.managerOnly, bindAddress: bindAddress ?? earlier.bindAddress,
      apiAddress: apiAddress ?? earlier.apiAddress,
      advertiseAddress: advertiseAddress ?? earlier.advertiseAddress, socket: socket ?? earlier.socket,
      nanoCPUs: nanoCPUs ?? earlier.nanoCPUs,
      memoryBytes: memoryBytes ?? earlier.memoryBytes,
      labels: labels ?? earlier.labels, containerdAddress: containerdAddress ?? earlier.containerdAddress,
      containerdNamespace: containerdNamespace ?? earlier.containerdNamespace, cniPaths: cniPaths ?? earlier.cniPaths,
      meshPort: meshPort ?? earlier.meshPort, subnet: subnet ?? earlier.subnet,
      bridge: bridge ?? earlier.bridge, nameServers: nameServers ?? earlier.nameServers,
      metricsAddress: metricsAddress ?? earlier.metricsAddress,
      raftProfile: raftProfile ?? earlier.raftProfile, nodeDownSeconds: nodeDownSeconds ?? earlier.nodeDownSeconds,
      drainsOnStop: drainsOnStop ?? earlier.drainsOnStop, logDriver: logDriver ?? earlier.logDriver,
      keepsUsageHistory: keepsUsageHistory ?? earlier.keepsUsageHistory,
      managers: managers ?? earlier.managers, changedRole: changedRole ?? earlier.changedRole,
      joined: joined ?? earlier.joined)
  }
}

extension DaemonSettings {
  /// Nothing was said.
  package static let empty = DaemonSettings()
}
