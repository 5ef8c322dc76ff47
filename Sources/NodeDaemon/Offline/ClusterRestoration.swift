import ClusterModel
import ClusterSecurity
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
    try Self.check(directory, takes: keys)
    var settings = options.settings
    settings.chooseSubnet(beside: before.cluster?.range)
    let nodeID = try DaemonConfiguration.nodeID(options.nodeID)
    let configuration = try DaemonConfiguration(nodeID: nodeID, dataDirectory: directory.path, settings: settings)
    if let taken = before.node(nodeID), !taken.isManager, expectsWorkers {
      throw WarrenError(.alreadyExists, "node \(nodeID) is a worker of the cluster; give this machine another name with --node-id")
    }
    let refounding = Refounding(manager: nodeID, runsContainers: configuration.runsContainers, now: .now, backup: backup.madeAt)
    var after = try refounding(before)
    var remarks: [String] = []
    if case .repository(let repository) = source {
      remarks = try await repository.prepare(&after, before: before, on: try configuration.node(), keys: keys)
    }
    let identity = LogIdentity(clusterID: backup.cluster, nodeID: nodeID, memberID: refounding.founder(of: before))
    let beginning = LogBeginning(
      identity: identity, state: try StoredState.snapshot(of: after), index: after.index, term: max(backup.header.term, 1))
    let givenUp = refounding.givenUp(in: before)
    try configuration.checkListeners()
    // The one that had this machine's name, too: it may be another machine, and would be fenced. If it was this one its port is free.
    if !force { try await LastManager.refuseReachable(givenUp + [before.node(nodeID)].compactMap { $0 }) }
    try directory.prepare()
    try directory.keep(settings)
    try directory.security.keep(keys)
    // Of an attempt to join that failed: the next start would take the log for one that was given up.
    directory.security.hasJoined()
    // The last step: before it the directory holds no node, and the command can be given again.
    try LogDatabase.found(beginning, dataDirectory: directory.path)
    options.console.write(text(backup, configuration, givenUp: givenUp.map(\.id), remarks: remarks))
  }

  private var expectsWorkers: Bool {
    if case .repository(let repository) = source { repository.keepsWorkers } else { true }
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

  /// What a restoration that was interrupted leaves behind.
  private static let leftovers = ["settings.json", "settings.json.new", "security", "raft.lock", "raft.unfinished", "lost+found"]

  /// - Throws: when somebody lives in the directory, or did.
  private static func check(_ directory: DataDirectory, takes keys: SealingKeyring) throws {
    let advice = "restore into an empty or a new one, with --data-dir"
    if LogDatabase.exists(dataDirectory: directory.path) {
      throw WarrenError(.alreadyExists, "\(directory.path) holds a manager already; start that with 'warren start', or \(advice)")
    }
    try directory.refuseWorker()
    if let foreign = directory.names.first(where: { !leftovers.contains($0) }) {
      throw WarrenError(.failedPrecondition, "\(directory.path) is not empty (it has \(foreign) in it); \(advice)")
    }
    // An attempt to join that failed leaves keys, too, but no certificate.
    if let kept = try directory.security.keptSealingKeys(), kept != keys, try directory.security.credentials(sealedWith: kept) != nil {
      throw WarrenError(.failedPrecondition, "\(directory.path) has the sealing keys of something else; \(advice)")
    }
  }

  private func text(
    _ backup: Backup, _ configuration: DaemonConfiguration, givenUp: [NodeID], remarks: [String]
  ) -> String {
    let afterStart =
      expectsWorkers
      ? "on each worker, unless this machine has the name or address of a manager of before:\n"
        + "    warren worker start --manager \(configuration.apiAddress)"
      : "the data then comes back by itself; to follow that:\n    warren backup restore --lost"
    return """
      ✓ Cluster restored: \(backup.header.clusterID)
        As of: \(backup.header.madeAt.rfc3339), entry \(backup.header.index), by \(backup.header.nodeID)
        Node ID: \(configuration.nodeID)
        Managers given up: \(givenUp.isEmpty ? "none" : givenUp.map(\.rawValue).joined(separator: ", "))
      \(remarks.map { "  \($0)\n" }.joined())
      Next steps:
        warren start --data-dir \(configuration.dataDirectory)
        \(afterStart)

      """
  }
}
