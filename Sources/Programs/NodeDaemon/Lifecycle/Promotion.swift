import ClusterModel
import ClusterSecurity
import ClusterTLS
import Crypto
import HostNetwork
import Logging
import NodeMembership
import Observability
import ProgramSupport
import WarrenAPI
import WarrenProto

/// The steps that a worker takes when it is promoted to manager. If the node cannot start as a manager, it uses its new
/// manager certificate to request its own demotion. Otherwise it would run in neither role, and count as down.
struct Promotion {
  let configuration: DaemonConfiguration
  let logger: Logger

  private var directory: DataDirectory { configuration.directory }

  /// Prepares the data directory for the manager role while the worker still runs. On failure, requests a demotion.
  /// - Throws: the reason why the node stays a worker.
  func accept(_ renewed: CertificateCalls.Renewed, keys: SealingKeyring, managers: [String]) async throws {
    do {
      try checkStart()
      try await checkManagers(of: renewed)
      try directory.prepareForManager(configuration.nodeID, as: renewed, keys: keys)
      try adoptAddress(among: renewed.managers)
    } catch {
      log(error)
      await decline(as: renewed.credentials, managers: managers)
      throw error
    }
  }

  private func checkStart() throws {
    var settings = try directory.settings() ?? DaemonSettings()
    settings.avoidPortsOfSwarm()
    try DaemonConfiguration(nodeID: configuration.nodeID, dataDirectory: directory.path, settings: settings)
      .checkManagerListeners()
    try configuration.checkSocket()
    try DiskRoom.check(configuration.dataDirectory)
  }

  /// Checks that at least one manager is reachable at the address that it advertises. A worker may connect through a
  /// NAT's public address instead, but managers must use each other's advertised addresses.
  private func checkManagers(of renewed: CertificateCalls.Renewed) async throws {
    let own = renewed.managers.filter { $0.node != configuration.nodeID }.map(\.apiAddress).filter { !$0.isEmpty }
    if own.isEmpty { return }
    let tls = ManagerTLS(CurrentCredentials(renewed.credentials), now: { .now })
    do {
      try await WarrenClient.connected(to: ManagerReach(own), tls: tls, patience: .seconds(10), mayBeStale: true) {
        _ = try await $0.node(configuration.nodeID.rawValue, .limited(to: .seconds(10)))
      }
    } catch let error as WarrenError where [.unavailable, .deadlineExceeded].contains(error.code) {
      throw WarrenError(
        error.code,
        "this node reaches no manager at its own address (\(own.joined(separator: ", "))), as a manager must; "
          + "promote a node of their network")
    }
  }

  /// Chooses the address to advertise if none was given. If the other managers advertise IP addresses, they may be
  /// unable to resolve host names, so this node advertises the source address of its route to them.
  private func adoptAddress(among managers: [ClusterJoin.Manager]) throws {
    var settings = try directory.settings() ?? DaemonSettings()
    guard settings.advertiseAddress == nil, settings.bindAddress == nil, settings.apiAddress == nil else { return }
    let others = managers.filter { $0.node != configuration.nodeID }.compactMap { HostPort($0.raftAddress) }
    // Look for any manager with an IP address. A node in mid-promotion is listed by host name until it has started.
    guard let first = others.first(where: { IPAddressText.isValid($0.host) }) else { return }
    settings.advertiseAddress = HostRoutes.sourceAddress(towards: first)
    try directory.keep(settings)
  }

  private func log(_ cause: any Error) {
    logger.error("node.not-promoted", metadata: ["node": "\(configuration.nodeID)", "error": "\(cause)"])
  }

  /// Requests this node's demotion. Errors are ignored, because a successful demotion also closes the connection.
  private func decline(as manager: NodeCredentials, managers: [String]) async {
    let request = Warren_V1_ChangeNodeRoleRequest.with {
      $0.id = configuration.nodeID.rawValue
      $0.role = .worker
    }
    let tls = ManagerTLS(CurrentCredentials(manager), now: { .now })
    try? await WarrenClient.connected(to: ManagerReach(managers), tls: tls) { client in
      _ = try await client.call { try await $0.changeNodeRole(request) }
    }
  }

  /// Turns a node back into a worker after its first start as a manager has failed. The log is deleted only once the
  /// cluster has issued a worker's certificate, which happens when the node is no longer a Raft member.
  /// - Throws: `cause` if the cluster does not confirm the demotion.
  func revert(because cause: any Error) async throws {
    guard let own = try directory.credentials() else { throw cause }
    let managers = try PeerBook(dataDirectory: directory.path, logger: logger).apiAddresses(except: own.identity.node)
    let calls = CertificateCalls(CurrentCredentials(own), now: { .now }) { managers }
    log(cause)
    let deadline = ContinuousClock.now + .seconds(30)
    while .now < deadline {
      await decline(as: own, managers: managers)
      let key = P256.Signing.PrivateKey()
      let renewed = try? await calls.renew(try CertificateRequest.make(for: own.identity.node, key: key), key)
      if let worker = renewed?.credentials, worker.identity.role == .worker {
        return try directory.becomeWorker(worker)
      }
      // Poll until the leader has removed this member from Raft. The node has no session on which to be notified.
      try await Task.sleep(for: .milliseconds(500))
    }
    throw cause
  }
}
