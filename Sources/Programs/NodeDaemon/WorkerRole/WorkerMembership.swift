import ClusterModel
import ClusterSecurity
import Crypto
import Logging
import RaftStorage

/// The opened data directory of a node that is only a worker, with its credentials. Holds the directory's lock.
struct WorkerMembership: Sendable {
  /// Sends a join token to one of the managers, and returns the credentials that it issues for the new node.
  typealias Join =
    @Sendable (ClusterNode, _ managers: [String], JoinSecret, P256.Signing.PrivateKey) async throws -> NodeCredentials

  let configuration: DaemonConfiguration
  let credentials: NodeCredentials
  /// The managers that were given on the command line.
  let managers: [String]
  let bridge: BridgeClaim
  /// Whether the node has just joined rather than resumed.
  let isNew: Bool
  private let lock: DirectoryLock

  /// Opens the worker in the data directory, or joins a cluster if the directory is empty. Only a join needs a token.
  /// - Throws: if the directory holds something other than a worker, if the requested node ID or cluster differs from
  ///   the stored one, if another process uses the directory, or if `join` fails.
  static func open(
    _ options: DaemonInvocation, managers: [String], token: JoinSecret?, logger: Logger, join: Join
  ) async throws -> WorkerMembership {
    let directory = DataDirectory(options.dataDir)
    try directory.finishTransition()
    let kept = try kept(in: directory)
    let wanted = try options.nodeID.map { try DaemonConfiguration.nodeID($0) }
    if let kept {
      try directory.check(wanted, is: kept.identity.node)
      if let token { try directory.check(token, isOfClusterOf: kept) }
    }
    let nodeID = try kept?.identity.node ?? wanted ?? DaemonConfiguration.nodeID(nil)
    // Without stored credentials, any stored settings are left over from a failed join, so ignore them.
    let earlier = kept == nil ? DaemonSettings() : try directory.settings() ?? DaemonSettings()
    var settings = options.settings.completed(by: earlier)
    if kept == nil { settings.chooseSubnet() }
    if !managers.isEmpty { settings.managers = managers }
    if let token { settings.joined = token.hash.rawValue }
    let configured = {
      try DaemonConfiguration(nodeID: nodeID, dataDirectory: directory.path, settings: $0, isManager: false)
    }
    let configuration = try configured(settings)
    if kept == nil {
      guard !managers.isEmpty, token != nil else { throw nothingToResume(directory, managers: managers) }
      try directory.checkVacant()
    }
    try configuration.checkListeners()
    let bridge = try BridgeClaim(configuration.bridge)
    try await configuration.takeNetwork(after: kept == nil ? nil : try? configured(earlier), logger: logger)
    try directory.prepare()
    let lock = try DirectoryLock(path: "\(directory.path)/worker.lock", dataDirectory: directory.path)
    // Write the settings before joining, so that a crash cannot leave a joined node without settings.
    try directory.keep(settings)
    let credentials: NodeCredentials
    if let kept {
      credentials = kept
    } else {
      credentials = try await Self.join(configuration, managers: managers, token: token, directory, join)
    }
    return WorkerMembership(
      configuration: configuration, credentials: credentials, managers: settings.managers ?? [], bridge: bridge,
      isNew: kept == nil, lock: lock)
  }

  private static func kept(in directory: DataDirectory) throws -> NodeCredentials? {
    switch try directory.occupant() {
    case .nobody: return nil
    case .worker(let credentials): return credentials
    case .manager:
      throw WarrenError(
        .failedPrecondition,
        "\(directory.path) belongs to a manager, which cannot be made a worker; resume it with 'warren start', or name another directory with --data-dir"
      )
    }
  }

  private static func nothingToResume(_ directory: DataDirectory, managers: [String]) -> WarrenError {
    let missing = managers.isEmpty ? "--manager HOST:PORT and --token" : "--token, --token-file or WARREN_TOKEN"
    return WarrenError(
      .invalidArgument,
      "\(directory.path) holds no worker to resume, and to join a cluster \(missing) is missing; get a token on a manager with "
        + "'warren cluster join-token worker'")
  }

  private static func join(
    _ configuration: DaemonConfiguration, managers: [String], token: JoinSecret?, _ directory: DataDirectory,
    _ join: Join
  ) async throws -> NodeCredentials {
    guard let token else { throw nothingToResume(directory, managers: managers) }
    // These sealing keys belong to this node. A worker is never given the cluster's keys.
    let keys = try directory.security.sealingKeys()
    let made = try await join(try configuration.joiningNode(), managers, token, try directory.security.joiningKey())
    guard made.identity.node == configuration.nodeID, made.identity.role == .worker else {
      throw WarrenError(
        .internalError,
        "the cluster took this machine in as \(made.identity), not as worker \(configuration.nodeID); join again")
    }
    try directory.security.keep(made, sealedWith: keys)
    directory.security.hasJoined()
    return made
  }
}
