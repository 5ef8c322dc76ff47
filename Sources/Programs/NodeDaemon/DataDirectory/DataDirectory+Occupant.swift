import ClusterModel
import ClusterSecurity
import RaftStorage

extension DataDirectory {
  /// The kind of node that a data directory holds.
  enum Occupant {
    case nobody
    /// A manager, with or without containers. The ID is set only if the manager has a certificate but no log.
    case manager(NodeID?)
    /// A node that is only a worker.
    case worker(NodeCredentials)
  }

  var security: SecurityDirectory { SecurityDirectory(dataDirectory: path) }

  /// Returns nil if the directory holds no node.
  func credentials() throws -> NodeCredentials? {
    try security.keptSealingKeys().flatMap(security.credentials(sealedWith:))
  }

  /// Returns whether a daemon holds one of the directory's locks.
  func isInUse() throws -> Bool {
    do {
      for name in ["raft.lock", "worker.lock"] {
        try DirectoryLock(path: "\(path)/\(name)", dataDirectory: path).release()
      }
      return false
    } catch let error as WarrenError where error.code == .failedPrecondition {
      return true
    }
  }

  /// - Throws: an error such as `dataLoss` if the node's credentials are damaged.
  func occupant() throws -> Occupant {
    if LogDatabase.exists(dataDirectory: path) { return .manager(nil) }
    guard let kept = try credentials() else { return .nobody }
    return kept.identity.role == .worker ? .worker(kept) : .manager(kept.identity.node)
  }

  /// - Throws: `failedPrecondition` if the token is for a different cluster than the node in this directory.
  func check(_ token: JoinSecret, isOfClusterOf kept: NodeCredentials) throws {
    if try kept.trust.pins.contains(token.pin) || settings()?.joined == token.hash.rawValue { return }
    throw WarrenError(
      .failedPrecondition,
      "\(path) belongs to a node of cluster \(kept.identity.cluster), and the token is of another cluster; leave the token out to resume, "
        + "or use another directory with --data-dir")
  }

  /// - Throws: `failedPrecondition` if `--node-id` differs from the ID of this directory's node.
  func check(_ wanted: NodeID?, is node: NodeID) throws {
    guard let wanted, wanted != node else { return }
    throw WarrenError(
      .failedPrecondition,
      "\(path) belongs to node \(node), not \(wanted); leave --node-id out, or use another directory with --data-dir")
  }

  /// - Throws: `failedPrecondition` if the directory holds a worker.
  func refuseWorker() throws {
    guard case .worker(let credentials) = try occupant() else { return }
    throw WarrenError(
      .failedPrecondition,
      "\(path) belongs to node \(credentials.identity.node), a worker of cluster \(credentials.identity.cluster); resume it with 'warren start', "
        + "or name another directory with --data-dir")
  }
}
