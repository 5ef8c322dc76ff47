import ClusterModel
import ClusterSecurity
import FoundationEssentials
import HostNetwork
import Logging
import NodeMembership
import VolumeStorage
import Worker

/// `reset`: removes a node from this machine without asking a manager.
package struct NodeReset {
  private let directory: DataDirectory
  private let deletesVolumes: Bool
  private let console: Console
  private let logger = Logger.silent

  /// - Throws: when the directory is not Warren's.
  package init(dataDir: String, deletesVolumes: Bool, console: Console) throws {
    (directory, self.deletesVolumes, self.console) = (DataDirectory(dataDir), deletesVolumes, console)
    guard FileManager.default.fileExists(atPath: directory.path) else {
      throw WarrenError(
        .notFound,
        "\(directory.path) does not exist, so there is nothing to reset; name the node's directory with --data-dir")
    }
    if (try? directory.credentials()) == nil { try directory.checkVacant() }
    try directory.prepare()
  }

  /// A warning if this node is one of several managers, whose quorum may depend on it.
  package var quorumWarning: String? {
    guard let own = try? directory.credentials()?.identity, own.role == .manager,
      (try? SupersededMark(directory.path).check()) != nil,
      let others = try? PeerBook(dataDirectory: directory.path, logger: logger).apiAddresses(except: own.node),
      !others.isEmpty
    else { return nil }
    return "the cluster still counts on the vote of manager \(own.node), and may refuse all changes without it; "
      + "if the cluster goes on, run 'warren leave' instead"
  }

  /// Resets the node. This can be repeated after a failure, because the credentials that identify the node's containers
  /// are deleted last.
  package func run() async throws {
    if await SystemdUnit.runs(directory) { try await SystemdUnit.disable() }
    if try directory.isInUse() {
      throw WarrenError(.failedPrecondition, "a daemon runs on \(directory.path); stop it, then reset")
    }
    do {
      if let credentials = try directory.credentials() { try await removeRunningParts(of: credentials) }
    } catch let error as WarrenError where error.code == .dataLoss {
      console.note("Note: containers and links that still exist go with the next reboot, because \(error.message)")
    }
    try directory.depart()
    let kept = directory.foreignNames + ["lost+found"] + (deletesVolumes ? [] : ["volumes"])
    for name in directory.names where !kept.contains(name) {
      try FileManager.default.removeItem(atPath: "\(directory.path)/\(name)")
    }
    for name in directory.foreignNames { console.note("Note: \(directory.path)/\(name) is not Warren's, and stays") }
    for volume in await VolumeDirectories(root: "\(directory.path)/volumes").list(nil, withSizes: false) {
      console.note("Note: the data of volume \(volume.name) stays in \(directory.path)/volumes/\(volume.dataID)/data")
    }
    console.line("✓ Node reset: this machine can make or join a cluster")
  }

  /// Removes the node's containers and network. To do so, it runs an agent that has no connection to a manager.
  func removeRunningParts(
    of credentials: NodeCredentials, keepsImages: Bool = false, timeout: Duration = RoleWatch.patience
  ) async throws {
    let identity = credentials.identity
    let configuration = try DaemonConfiguration(
      nodeID: identity.node, dataDirectory: directory.path, settings: try directory.settings() ?? .empty,
      isManager: identity.role != .worker)
    guard configuration.runsContainers else {
      let settings = configuration.meshSettings(try MeshKey(dataDirectory: directory.path))
      await Mesh(settings, logger: logger).follow(nil)
      try? await RelayRules(device: settings.device).remove()
      return
    }
    let journal = try await WorkerNode.journal(configuration, logger: logger)
    let worker = try await WorkerNode.offline(
      configuration, credentials, bridge: try BridgeClaim(configuration.bridge), journal: journal, logger: logger)
    let running = Task { try await worker.run() }
    let isEmpty = await worker.agent.dismiss(within: timeout)
    if isEmpty, !keepsImages {
      _ = try? await worker.operations.pruneImages(only: [])
      _ = try? await worker.operations.pruneDownloads()
    }
    running.cancel()
    _ = await running.result
    if !isEmpty {
      throw WarrenError(
        .deadlineExceeded,
        "the containers did not stop, so the node's state is kept; see 'warren doctor', then reset again")
    }
  }
}
