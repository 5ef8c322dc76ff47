import ClusterModel
import NodeMembership
import RaftStorage

/// Recovers a cluster that has lost its quorum: one surviving manager continues alone, with the state in its log.
struct LastManager {
  let directory: DataDirectory
  let recovery: LogRecovery
  let content: LogRecovery.Content
  /// The manager's new addresses, if any were given.
  let addresses: DaemonSettings
  let console: Console

  /// - Parameter command: the command line to suggest if the recovery is not confirmed.
  func recover(confirmed: Bool, forced: Bool, command: String) async throws {
    let identity = content.report.identity
    let settings = addresses.completed(by: try directory.settings() ?? DaemonSettings())
    let configuration = try DaemonConfiguration(
      nodeID: identity.nodeID, dataDirectory: directory.path, settings: settings)
    let refounding = Refounding(manager: identity.nodeID, runsContainers: configuration.runsContainers, now: .now)
    let before = try StoredState.view(snapshot: content.snapshot, entries: content.entries)
    guard before.cluster?.id == identity.clusterID else {
      throw WarrenError(
        .failedPrecondition,
        "this manager never got the cluster's state; recover on another one, or restore a backup: warren cluster restore FILE"
      )
    }
    let others = refounding.givenUp(in: before)
    console.write(Self.text(others, term: content.lastTerm))
    guard confirmed else {
      return console.line(
        "Nothing was changed. If those managers are lost for good, and this log is newest: \(command)")
    }
    try configuration.checkListeners()
    if !forced { try await Self.refuseReachable(others) }
    try directory.keep(settings)
    let aside = try recovery.refound { content in
      let view = try StoredState.view(snapshot: content.snapshot, entries: content.entries)
      let number = refounding.founder(of: view)
      let state = try StoredState.snapshot(of: try refounding(view))
      return LogBeginning(
        identity: LogIdentity(clusterID: identity.clusterID, nodeID: identity.nodeID, memberID: number), state: state,
        index: try refounding(view).index, term: max(content.term, 1))
    }
    let own = PeerBook.Entry(
      node: identity.nodeID, member: refounding.founder(of: before), raftAddress: configuration.raftAddress.description,
      apiAddress: configuration.apiAddress.description)
    try PeerBook.write([own], dataDirectory: directory.path)
    console.write(
      """
      ✓ Recovered: \(identity.nodeID) is the only manager of cluster \(identity.clusterID)
        The old log is in \(aside)
        Start it with: warren start --data-dir \(directory.path)
        Then get others: warren cluster join-token manager

      """)
  }

  private static func text(_ others: [ClusterNode], term: UInt64) -> String {
    let names = others.map { "\($0.id) (\($0.raftAddress))" }.joined(separator: ", ")
    return """
      Term: \(term)
      Managers to be removed: \(names.isEmpty ? "none" : names)
      What they committed without this one is lost, and containers on their machines are replaced elsewhere.

      """
  }

  /// Throws if any manager in `others` is reachable, because those managers may still have a quorum.
  static func refuseReachable(_ others: [ClusterNode]) async throws {
    let reachable = await withTaskGroup(of: ClusterNode?.self) { group in
      for other in others { group.addTask { await answers(other) ? other : nil } }
      var found: [ClusterNode] = []
      for await node in group { if let node { found.append(node) } }
      return found.sorted(on: \.id)
    }
    guard let first = reachable.first else { return }
    let names = reachable.map { "\($0.id) (\($0.raftAddress))" }.joined(separator: ", ")
    throw WarrenError(
      .failedPrecondition,
      "managers to be removed still answer: \(names); nothing was changed; they may have a quorum, with this one or without it; if \(first.id) is "
        + "to go, stop warren there first, for good")
  }

  private static func answers(_ node: ClusterNode) async -> Bool {
    guard let place = HostPort(node.raftAddress) else { return false }
    if let own = node.description.ownPorts.first(where: { $0.use == .raft }) {
      if await HostPort(host: place.host, port: Int(own.secondPort)).acceptsConnections() { return true }
      // If the node gave its default Raft port to a task, a connection to that port says nothing about Raft.
      if own.isYielded { return false }
    }
    return await place.acceptsConnections()
  }
}
