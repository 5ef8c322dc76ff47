import ClusterModel
import ClusterSecurity
import Logging
import NodeMembership
import ProgramSupport
import Raft
import RaftStorage
import WarrenAPI

/// Joins an existing cluster as a manager. The machine receives its certificate, the cluster's sealing keys and a Raft
/// member ID. It starts with an empty log, and may vote only after it has caught up with the leader.
///
/// After a crash, running the same command again continues the join.
struct ManagerJoining {
  let configuration: DaemonConfiguration
  let leaders: [String]
  let token: JoinSecret?
  let console: Console
  let logger: Logger

  private var directory: SecurityDirectory { configuration.security }

  /// - Throws: the reason why no manager admitted this node.
  func run() async throws -> LogDatabase {
    let credentials: NodeCredentials
    if let kept = try keptCredentials() { credentials = kept } else { credentials = try await exchange() }
    let book = try PeerBook(dataDirectory: configuration.dataDirectory, logger: logger)
    guard let member = book.member(of: configuration.nodeID) else {
      throw WarrenError(
        .dataLoss,
        "\(configuration.dataDirectory) does not say which member of the cluster this is; empty it, remove the node on another manager "
          + "(warren node remove \(configuration.nodeID)), and join again")
    }
    let identity = LogIdentity(
      clusterID: credentials.identity.cluster, nodeID: configuration.nodeID, memberID: member.rawValue)
    let log = try LogDatabase.create(
      dataDirectory: configuration.dataDirectory, identity: identity, founders: [], logger: logger)
    directory.hasJoined()
    return log
  }

  /// Returns the credentials that an interrupted attempt has already stored.
  private func keptCredentials() throws -> NodeCredentials? {
    guard let kept = try configuration.directory.credentials() else { return nil }
    guard kept.identity.node == configuration.nodeID, kept.identity.role == .manager else {
      throw WarrenError(
        .failedPrecondition,
        "\(configuration.dataDirectory) has the keys of \(kept.identity); join under that name, or name another directory with --data-dir"
      )
    }
    return kept
  }

  private func exchange() async throws -> NodeCredentials {
    guard !leaders.isEmpty, let token else {
      throw WarrenError(
        .invalidArgument,
        "\(configuration.dataDirectory) holds no manager to resume, and to join a cluster \(leaders.isEmpty ? "--leader HOST:PORT and " : "")--token, "
          + "--token-file or WARREN_TOKEN is missing; get a token on a manager with 'warren cluster join-token manager'"
      )
    }
    let join = try ClusterJoin(
      leaders, token: token.text, node: try configuration.joiningNode(), version: WarrenVersion.current,
      key: try directory.joiningKey(), now: { .now })
    let member = try await join.run()
    guard let keys = member.sealingKeys,
      member.managers.contains(where: { $0.node == configuration.nodeID && $0.memberID != 0 })
    else {
      throw WarrenError(
        .failedPrecondition, "\(member.through) is too old to admit managers; upgrade it, then join again")
    }
    // Store the credentials after the peers and keys: a retry that finds credentials skips this whole function.
    try PeerBook.write(member.managers.map(PeerBook.Entry.init), dataDirectory: configuration.dataDirectory)
    // Do not drop the node's own sealing keys yet. A retry after a crash needs them to decrypt the joining key.
    try directory.keep(try directory.sealingKeys().adopting(keys))
    try directory.keep(member.credentials, sealedWith: keys)
    try directory.keep(keys)
    for note in MembershipRules.notes(managers: member.managers.count) + member.notes { console.note("Note: \(note)") }
    logger.info("cluster.accepted", metadata: ["cluster": "\(member.cluster)", "through": "\(member.through)"])
    return member.credentials
  }
}

extension PeerBook {
  func apiAddresses(except own: NodeID) -> [String] {
    entries.filter { $0.nodeID != own && !$0.apiAddress.isEmpty }.map(\.apiAddress)
  }
}

extension PeerBook.Entry {
  init(_ manager: ClusterJoin.Manager) {
    self.init(
      node: manager.node, member: manager.memberID, raftAddress: manager.raftAddress, apiAddress: manager.apiAddress)
  }
}
