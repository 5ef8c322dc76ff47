import ClusterModel
import ClusterSecurity
import ClusterStore
import Logging
import NodeMembership
import RaftStorage

/// A manager's opened data directory, with its log and configuration. Holds the directory's lock.
struct NodeMembership: Sendable {
  let storage: LogDatabase
  let configuration: DaemonConfiguration
  /// Nil for a node that runs no containers.
  let bridge: BridgeClaim?
  /// The name of the event to log, which says whether the node was created, joined or resumed.
  let event: String
  /// The addresses at which a resuming manager can ask for the current list of managers.
  var hints: [String] = []
  /// Whether the node was just created rather than resumed.
  var isNew: Bool { event != "node.resumed" }

  /// Resumes the directory's node, or creates one as `purpose` says if the directory is empty.
  /// - Throws: if the requested node ID differs from the stored one, if there is no node to resume, or if another
  ///   process uses the directory.
  static func open(_ options: DaemonInvocation, as purpose: ManagerRole.Purpose, logger: Logger) async throws
    -> NodeMembership
  {
    if case .join(_, .some) = purpose { try SupersededMark(DataDirectory(options.dataDir).path).setAside() }
    let exists = LogDatabase.exists(dataDirectory: options.dataDir)
    let directory = DataDirectory(options.dataDir)
    try directory.refuseWorker()
    // "Prepared" means that the manager has a certificate but no Raft log yet. The log is created below.
    let isPrepared = try !exists && directory.isPreparedManager()
    try check(directory, for: purpose, exists: exists, isPrepared: isPrepared)
    let wanted = try options.nodeID.map { try DaemonConfiguration.nodeID($0) }
    let earlier = exists || isPrepared ? try directory.settings() : nil
    var settings = options.settings.completed(by: earlier ?? DaemonSettings())
    if !exists, !isPrepared { settings.chooseSubnet(beside: options.clusterRange) }
    if !exists { settings.avoidPortsOfSwarm() }
    if case .join(_, let token?) = purpose { settings.joined = token.hash.rawValue }
    // The options are validated before anything is created, so that bad options change nothing.
    let configured = { try DaemonConfiguration(nodeID: $0, dataDirectory: directory.path, settings: $1) }
    guard exists else {
      let nodeID = try wanted ?? directory.preparedNode() ?? DaemonConfiguration.nodeID(nil)
      let configuration = try configured(nodeID, settings)
      if !isPrepared { try directory.checkVacant() }
      try configuration.check(range: options.clusterRange)
      let bridge = try claims(configuration)
      try await configuration.takeNetwork(after: earlier.flatMap { try? configured(nodeID, $0) }, logger: logger)
      try directory.prepare()
      // Write the settings before creating the log, so that a crash cannot leave a node without settings. Write them
      // again afterwards, because the first write happens before this process holds the directory's lock.
      try directory.keep(settings)
      let storage = try await makeLog(configuration, purpose, options.console, logger)
      try directory.keep(settings)
      return NodeMembership(storage: storage, configuration: configuration, bridge: bridge, event: purpose.event)
    }
    try SupersededMark(directory.path).check()
    try directory.prepare()
    let storage = try LogDatabase.open(dataDirectory: directory.path, logger: logger)
    directory.security.hasJoined()
    let nodeID = storage.identity.nodeID
    try directory.check(wanted, is: nodeID)
    if options.managerSettings.managerOnly == true, let earlier, earlier.managerOnly != true {
      throw WarrenError(
        .failedPrecondition,
        "node \(nodeID) in \(directory.path) runs containers, so it cannot become manager-only; leave --manager-only out, or use another directory with --data-dir"
      )
    }
    let configuration = try configured(nodeID, settings)
    try configuration.check(range: options.clusterRange)
    if let wanted = options.clusterRange, let range = try StoredState.view(committedIn: storage).cluster?.range,
      range != wanted
    {
      throw WarrenError(
        .failedPrecondition,
        "the cluster's range is \(range), and cannot be changed to \(wanted); leave --cluster-range out")
    }
    let bridge = try claims(configuration)
    try await configuration.takeNetwork(after: earlier.flatMap { try? configured(nodeID, $0) }, logger: logger)
    try directory.keep(settings)
    var resumed = NodeMembership(storage: storage, configuration: configuration, bridge: bridge, event: "node.resumed")
    if case .join(let leaders, _) = purpose { resumed.hints = leaders }
    return resumed
  }

  private static func check(
    _ directory: DataDirectory, for purpose: ManagerRole.Purpose, exists: Bool, isPrepared: Bool
  ) throws {
    switch purpose {
    case .initialise where isPrepared:
      throw WarrenError(
        .failedPrecondition,
        "\(directory.path) has begun to join a cluster; run 'warren start', or use another directory")
    case .resume where !exists && !isPrepared:
      throw WarrenError(
        .notFound,
        "\(directory.path) holds no node to resume; make a cluster with 'warren cluster init', or name the data directory with --data-dir"
      )
    case .join(_, let token?):
      guard let keys = try directory.security.keptSealingKeys(),
        let kept = try? directory.security.credentials(sealedWith: keys)
      else { return }
      try directory.check(token, isOfClusterOf: kept)
    default: break
    }
  }

  /// Creates the log: with a new identity for a new cluster, or with the assigned identity after a join or a promotion.
  private static func makeLog(
    _ configuration: DaemonConfiguration, _ purpose: ManagerRole.Purpose, _ console: Console, _ logger: Logger
  ) async throws
    -> LogDatabase
  {
    switch purpose {
    case .join(let leaders, let token):
      return try await ManagerJoining(
        configuration: configuration, leaders: leaders, token: token, console: console, logger: logger
      ).run()
    case .resume:
      return try await ManagerJoining(
        configuration: configuration, leaders: [], token: nil, console: console, logger: logger
      ).run()
    case .initialise:
      let identity = LogIdentity(clusterID: .random(), nodeID: configuration.nodeID)
      // Remove the "joining" marker file that a failed join may have left. With that file, the next start would assume
      // that this log belongs to a replaced Raft member, and delete the log.
      configuration.security.hasJoined()
      return try LogDatabase.create(dataDirectory: configuration.dataDirectory, identity: identity, logger: logger)
    }
  }

  /// Returns the keys that unseal the private keys and secrets in the store.
  /// - Throws: `failedPrecondition` if the key file is missing.
  @Sendable func sealingKeys() throws -> SealingKeyring {
    let directory = configuration.security
    if let keys = try directory.keptSealingKeys() { return keys }
    throw WarrenError(
      .failedPrecondition,
      "\(directory.sealingKeysFile) is missing on node \(configuration.nodeID); restore a copy of it")
  }

  /// Checks that the socket and the ports are free, and claims the network bridge. Two daemons cannot share them.
  private static func claims(_ configuration: DaemonConfiguration) throws -> BridgeClaim? {
    try configuration.checkSocket()
    try configuration.checkListeners()
    return configuration.runsContainers ? try BridgeClaim(configuration.bridge) : nil
  }
}

extension ManagerRole.Purpose {
  fileprivate var event: String {
    switch self {
    case .initialise: "cluster.created"
    case .join: "cluster.joined"
    case .resume: "node.resumed"
    }
  }
}
