import ClusterModel
import ClusterSecurity
import ClusterStore
import DataRules
import Glibc
import NodeMembership
import RaftStorage
import SwiftProtobuf
import WarrenAPI

/// `cluster restore`: makes the data directory of a single manager from a backup.
package struct ClusterRestoration: Sendable {
  package enum Source: Sendable {
    /// A path, or `-` for standard input.
    case file(String)
    case repository(RestoreRepository)
  }

  let source: Source
  let force: Bool
  let options: DaemonInvocation

  package init(from source: Source, force: Bool, options: DaemonInvocation) {
    self.source = source
    self.force = force
    self.options = options
  }

  package func run() async throws {
    let backup =
      switch source {
      case .file(let file): try read(file)
      case .repository(let repository): try await repository.readState()
      }
    let before = try backup.view()
    let directory = DataDirectory(options.dataDir)
    let keys = try backup.sealingKeys()
    let worker = try worker(in: directory, of: before)
    var settings = options.settings
    if worker == nil {
      try Self.check(directory, takes: keys)
      settings.chooseSubnet(beside: before.cluster?.range)
    } else {
      settings = settings.completed(by: try directory.settings() ?? DaemonSettings())
      settings.changedRole = true
    }
    settings.avoidPortsOfSwarm()
    let nodeID = try worker ?? DaemonConfiguration.nodeID(options.nodeID)
    let configuration = try DaemonConfiguration(nodeID: nodeID, dataDirectory: directory.path, settings: settings)
    if let taken = before.node(nodeID), !taken.isManager, expectsWorkers, worker == nil {
      throw WarrenError(
        .alreadyExists, "node \(nodeID) is a worker of the cluster; give this machine another name with --node-id")
    }
    let refounding = Refounding(
      manager: nodeID, runsContainers: configuration.runsContainers, now: .now, backup: backup.madeAt)
    var after = try refounding(before)
    var remarks: [String] = []
    if case .repository(var repository) = source {
      if worker != nil { repository.keepsWorkers = true }
      remarks = try await repository.prepare(&after, before: before, on: try configuration.node(), keys: keys)
    }
    let identity = LogIdentity(clusterID: backup.cluster, nodeID: nodeID, memberID: refounding.founder(of: before))
    let beginning = LogBeginning(
      identity: identity, state: try StoredState.snapshot(of: after), index: after.index,
      term: max(backup.header.term, 1))
    let givenUp = refounding.givenUp(in: before)
    try configuration.checkListeners()
    // Also check the old manager that had this node's name. It may be a different machine that is still running, and
    // the restore would lock it out. If it was this machine, nothing listens on its port and the check passes.
    if !force { try await LastManager.refuseReachable(givenUp + [before.node(nodeID)].compactMap { $0 }) }
    try directory.prepare()
    try directory.keep(settings)
    // A worker that becomes the manager also keeps its old sealing keys, because they encrypt its journal.
    try directory.security.keep(worker == nil ? keys : keys.adopting(try directory.security.sealingKeys()))
    // Remove the "joining" marker file that a failed join may have left. With that file, the next start would assume
    // that this log belongs to a replaced Raft member, and delete the log.
    directory.security.hasJoined()
    // This step commits the restore. Until then the directory holds no manager, and the command can be repeated.
    try LogDatabase.found(beginning, dataDirectory: directory.path)
    // Remove the worker's certificate, or the next start would treat the node as demoted and delete the log.
    if worker != nil { directory.security.removeCredentials() }
    let steps =
      worker == nil
      ? [afterStart(configuration)] + Self.failovers(in: after)
      : Self.failovers(in: after) + Self.stepsOfSurvivor(nodeID, configuration, in: after)
    options.console.write(text(backup, configuration, givenUp: givenUp.map(\.id), remarks: remarks, steps: steps))
  }

  /// Returns the ID of the node in `directory`, if that node is a worker of the cluster being restored. The restore
  /// makes that worker the manager, and the node keeps its tasks and data.
  private func worker(in directory: DataDirectory, of view: StoreView) throws -> NodeID? {
    try directory.finishTransition()
    guard case .worker(let credentials) = try directory.occupant(), credentials.identity.cluster == view.cluster?.id
    else { return nil }
    let node = credentials.identity.node
    try directory.check(try options.nodeID.map { try DaemonConfiguration.nodeID($0) }, is: node)
    func refusal(_ reason: String) -> WarrenError {
      WarrenError(.failedPrecondition, "worker \(node) in \(directory.path) cannot become the manager; \(reason)")
    }
    if try directory.isInUse() { throw refusal("its daemon runs; stop that first, as with 'systemctl stop warren'") }
    if options.settings.managerOnly == true { throw refusal("it runs containers; leave --manager-only out") }
    if case .repository(let repository) = source, repository.keepsWorkers == false {
      throw refusal("it has survived; leave --workers-lost out")
    }
    guard view.node(node) != nil else { throw refusal("it joined after this backup; use a newer one") }
    return node
  }

  /// The commands that bring back the lost managers' data from its standbys.
  private static func failovers(in view: StoreView) -> [String] {
    let groups = view.standbyGroups.filter { group in
      view.node(group.primary) == nil && (group.standbyNode ?? group.formerStandby).flatMap(view.node) != nil
    }
    let names = groups.compactMap { view.volumes(of: $0).filter { $0.hold != .lost }.map(\.name).min() }
    return names.sorted().map { "warren volume failover \($0) --machine-is-off" }
  }

  private static func stepsOfSurvivor(
    _ node: NodeID, _ configuration: DaemonConfiguration, in view: StoreView
  ) -> [String] {
    let others = "on each other worker:\n    warren worker start --manager \(configuration.apiAddress)"
    return view.nodes.contains { $0.id != node && $0.isWorker } ? [others] : []
  }

  private var expectsWorkers: Bool {
    if case .repository(let repository) = source { repository.keepsWorkers == true } else { true }
  }

  private func read(_ file: String) throws -> Backup {
    func failure(_ code: WarrenError.Code) -> WarrenError {
      let reason = String(cString: strerror(errno))
      return WarrenError(code, "\(file) cannot be read; \(reason); name a backup, or - for standard input")
    }
    let descriptor = file == "-" ? 0 : open(file, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure(errno == ENOENT ? .notFound : .failedPrecondition) }
    defer { if descriptor != 0 { close(descriptor) } }
    var reader = BackupReader(file == "-" ? "what comes from standard input" : file, keepsState: true)
    var buffer = [UInt8](repeating: 0, count: 1 << 20)
    while true {
      let count = Glibc.read(descriptor, &buffer, buffer.count)
      if count == 0 { return try reader.finish() }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { throw failure(.failedPrecondition) }
      try reader.add(Array(buffer[..<count]))
    }
  }

  /// The files and directories that an interrupted restore may leave in the data directory.
  private static let leftovers = [
    "settings.json", "settings.json.new", "security", "raft.lock", "raft.unfinished", "lost+found",
  ]

  /// - Throws: if the directory holds a node, or the remains of one.
  private static func check(_ directory: DataDirectory, takes keys: SealingKeyring) throws {
    let advice = "restore into an empty or a new one, with --data-dir"
    if LogDatabase.exists(dataDirectory: directory.path) {
      throw WarrenError(
        .alreadyExists, "\(directory.path) holds a manager already; start that with 'warren start', or \(advice)")
    }
    try directory.refuseWorker()
    if let foreign = directory.names.first(where: { !leftovers.contains($0) }) {
      throw WarrenError(.failedPrecondition, "\(directory.path) is not empty (it has \(foreign) in it); \(advice)")
    }
    // Keys without a certificate are harmless: a failed join attempt leaves them.
    if let kept = try directory.security.keptSealingKeys(), kept != keys,
      try directory.security.credentials(sealedWith: kept) != nil
    {
      throw WarrenError(.failedPrecondition, "\(directory.path) has the sealing keys of something else; \(advice)")
    }
  }

  private func afterStart(_ configuration: DaemonConfiguration) -> String {
    expectsWorkers
      ? "on each worker, unless this machine has the name or address of a manager of before:\n"
        + "    warren worker start --manager \(configuration.apiAddress)"
      : "the data then comes back by itself; to follow that:\n    warren backup restore --lost"
  }

  private func text(
    _ backup: Backup, _ configuration: DaemonConfiguration, givenUp: [NodeID], remarks: [String], steps: [String]
  ) -> String {
    """
    ✓ Cluster restored: \(backup.header.clusterID)
      As of: \(backup.header.madeAt.rfc3339), entry \(backup.header.index), by \(backup.header.nodeID)
      Node ID: \(configuration.nodeID)
      Managers removed: \(givenUp.isEmpty ? "none" : givenUp.map(\.rawValue).joined(separator: ", "))
    \(remarks.map { "  \($0)\n" }.joined())
    Next steps:
      warren start --data-dir \(configuration.dataDirectory)
    \(steps.map { "  \($0)\n" }.joined())
    """
  }
}
