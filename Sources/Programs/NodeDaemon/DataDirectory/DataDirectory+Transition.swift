import ClusterModel
import ClusterSecurity
import FoundationEssentials
import Logging
import NodeMembership
import RaftStorage
import WarrenAPI

/// Changes to the directory when its node is promoted, demoted or removed. If such a change is interrupted, the next
/// start finishes it.
extension DataDirectory {
  private var departure: PrivateFile { PrivateFile("\(path)/departed") }

  /// Stores the settings and keys that a promoted worker needs to run as a manager. The caller then stores the manager
  /// certificate, which commits the promotion. The Raft log is created later.
  /// - Parameter told: the response in which another manager renewed this node's certificate.
  func prepareForManager(_ node: NodeID, as told: CertificateCalls.Renewed, keys: SealingKeyring) throws {
    let managers = told.managers
    guard managers.contains(where: { $0.node == node && $0.memberID != 0 }) else {
      throw WarrenError(.failedPrecondition, "the manager that answered is too old to promote workers; upgrade it")
    }
    try PeerBook.write(managers.map(PeerBook.Entry.init), dataDirectory: path)
    try markRoleChange { settings in
      settings.nodeDownSeconds = settings.nodeDownSeconds ?? told.nodeDown.map { $0 / .seconds(1) }
      settings.raftProfile = settings.raftProfile ?? told.raftProfile
    }
    _ = try security.joiningKey()
    try security.keep(keys.adopting(try security.sealingKeys()))
  }

  /// Prepares this manager to rejoin as a new Raft member, if the cluster has given it a new member ID. That happens if
  /// the node was demoted and promoted again without noticing, which makes its old Raft log unusable.
  /// - Parameter told: the response in which another manager renewed this node's certificate.
  /// - Throws: `memberReplaced` once the directory is ready for the new member.
  func prepareForSuccessor(of identity: LogIdentity, as told: CertificateCalls.Renewed) throws {
    // Member IDs only increase, so a lower ID means that the responding manager has stale information.
    guard let keys = told.sealingKeys, let own = told.managers.first(where: { $0.node == identity.nodeID }),
      own.memberID > identity.memberID
    else { return }
    try prepareForManager(identity.nodeID, as: told, keys: keys)
    try security.keep(told.credentials, sealedWith: keys)
    throw WarrenError(
      .failedPrecondition,
      "node \(identity.nodeID) is member \(own.memberID) of the cluster now, not \(identity.memberID); it rejoins as that member",
      reason: .memberReplaced)
  }

  /// Deletes the node's identity and state, so that the machine can join again as a new node.
  func depart() throws {
    try departure.write([])
    try finishTransition(isOurs: true)
  }

  /// Finishes a pending demotion, removal or member replacement, if there is one.
  /// - Parameter isOurs: whether this process already holds the directory's locks.
  /// - Throws: `failedPrecondition` if another process uses the directory.
  func finishTransition(isOurs: Bool = false) throws {
    let hasDeparted = try departure.read() != nil
    let demoted = hasDeparted ? nil : try demotedCredentials()
    let isReplaced = try LogDatabase.exists(dataDirectory: path) && security.isJoining()
    guard hasDeparted || demoted != nil || isReplaced else { return }
    let locks =
      isOurs
      ? [] : try ["raft.lock", "worker.lock"].map { try DirectoryLock(path: "\(path)/\($0)", dataDirectory: path) }
    defer { for lock in locks { lock.release() } }
    if let demoted {
      try becomeWorker(demoted)
    } else if isReplaced, !hasDeparted {
      // This also removes an unused log that was created just before a crash.
      try remove(Self.isLog)
    } else {
      try remove {
        ["managers.json", "settings.json", "security", "events", SupersededMark.name].contains($0)
          || $0.hasPrefix("worker.sqlite") || Self.isLog($0)
      }
      departure.remove()
    }
  }

  /// The node's credentials if a demotion is unfinished: the certificate is a worker's, but the Raft log still exists.
  func demotedCredentials() throws -> NodeCredentials? {
    guard LogDatabase.exists(dataDirectory: path), let keys = try security.keptSealingKeys(),
      let kept = try? security.credentials(sealedWith: keys), kept.identity.role == .worker
    else { return nil }
    return kept
  }

  /// Converts the directory for use by a worker. Keeps the other managers' addresses, and drops the cluster's keys.
  func becomeWorker(_ credentials: NodeCredentials) throws {
    let book = try? PeerBook(dataDirectory: path, logger: .silent)
    let others = book?.apiAddresses(except: credentials.identity.node) ?? []
    try markRoleChange { if !others.isEmpty { $0.managers = others } }
    let keys = try security.sealingKeys().rotated()
    try security.keep(keys)
    try security.keep(credentials, sealedWith: keys)
    try security.keep(keys.withoutOldKeys())
    try remove { Self.isLog($0) || $0 == "managers.json" || $0 == "events" }
    security.hasJoined()
  }

  /// Whether `name` is the Raft log or a saved damaged log. The lock file is excluded, because it may be in use.
  private static func isLog(_ name: String) -> Bool { name == "raft" || name.hasPrefix("raft.") && name != "raft.lock" }

  private func markRoleChange(_ change: (inout DaemonSettings) -> Void) throws {
    var settings = try settings() ?? DaemonSettings()
    settings.changedRole = true
    change(&settings)
    try keep(settings)
  }

  private func remove(_ isGone: (String) -> Bool) throws {
    for name in try FileManager.default.contentsOfDirectory(atPath: path).filter(isGone).sorted() {
      try FileManager.default.removeItem(atPath: "\(path)/\(name)")
    }
  }
}

extension DataDirectory {
  /// Returns whether the node is a worker that was once a manager.
  func wasDemoted() throws -> Bool {
    try finishTransition()
    guard case .worker = try occupant() else { return false }
    return try settings()?.changedRole == true
  }

  /// Returns whether the node is a manager that was once a worker.
  func wasPromoted() throws -> Bool {
    try finishTransition()
    guard case .manager = try occupant() else { return false }
    return try settings()?.changedRole == true
  }

  /// Returns whether this is a manager that has a certificate but has not created its log yet.
  /// - Throws: `dataLoss` if the manager had a log and lost it.
  func isPreparedManager() throws -> Bool {
    guard let node = try preparedNode() else { return false }
    if try security.isJoining() { return true }
    throw WarrenError(
      .dataLoss,
      "the log of manager \(node) is gone from \(path): without it this member may have voted and does not know for whom, so it must not come back "
        + "under its number; rejoin it as a new member: warren manager rejoin --data-dir \(path)")
  }

  /// Returns the manager's ID if the directory has a manager's certificate but no log.
  func preparedNode() throws -> NodeID? {
    guard case .manager(let node?) = try occupant() else { return nil }
    return node
  }
}
