import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Machines
import ProgramSupport
import WarrenAPI
import WarrenProto

struct ClusterUpgrade: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "upgrade", abstract: "Upgrade the nodes through SSH, one at a time.",
    discussion: example(
      "warren cluster upgrade --package warren_0.9.0_amd64.deb", "warren cluster upgrade me@m1 me@m2 me@m3",
      note: "It first backs up the cluster's state. Containers keep running. If it is interrupted, run it again."))

  @Argument(help: "How SSH reaches nodes that the context does not know (default: at their addresses).")
  var machines: [String] = []
  @Option(
    help: ArgumentHelp(
      "Debian package to install, one for each architecture (default: this program).", valueName: "file"),
    completion: .file())
  var package: [String] = []
  @Flag(help: "Also install it on nodes that run its version.") var reinstall = false
  @OptionGroup var confirmation: Confirmation
  @OptionGroup var options: GlobalOptions

  func run() async throws {
    let packages = try WarrenPackage.choices(from: package)
    let given = try machines.map { try SSHDestination($0) }
    let (target, _) = try await ClusterTarget.find(
      socket: options.settings.socket, manager: options.settings.manager, context: options.settings.context)
    var context: SSHContext?
    if case .ssh(let known, _) = target { context = known }
    try await target.withClient(patience: .seconds(10), loginTimeout: options.settings.timeout, checksVersions: false) {
      [context] client in
      try UpgradeProgress.requireOneStep(from: await client.clusterNodes(options.callOptions), to: packages.version)
      let whole = try await look(client)
      let cluster = ClusterID(whole.info.clusterID)
      let absent = Set(whole.absentWorkers.map(\.id))
      let reached = try await ClusterMachines.find(
        whole.absentWorkers, of: cluster, given: absent.isEmpty ? [] : given, context: context, optional: absent)
      let skipped = absent.subtracting(reached.keys)
      let left = whole.nodes.filter {
        skipped.contains($0.id)
          && (reinstall || $0.description.warrenVersion != packages.version || $0.hasUnfinishedUpgrade)
      }
      let start = whole.without(skipped)
      let outdated = start.nodes.filter {
        reinstall || $0.description.warrenVersion != packages.version || $0.state != .ready || $0.hasUnfinishedUpgrade
      }
      if let newer = outdated.first(where: { packages[0].isOlder(than: $0.description.warrenVersion) }) {
        throw SetupPlan.refusal("node \(newer.id) runs a newer version than \(packages.version)", "check --package")
      }
      if let obstacle = start.obstacle, start.onlyCasualty == nil {
        throw SetupPlan.refusal(obstacle, "fix that first; see: warren status")
      }
      if outdated.isEmpty {
        try Self.requireNone(left, version: packages.version)
        return Terminal.line("✓ Every node runs Warren \(packages.version); --reinstall installs it again")
      }
      if start.info.servers.count == 2 {
        Terminal.warn("with two managers nothing can be changed while one is off, also if it does not start again")
      }
      let found = try await ClusterMachines.find(outdated, of: cluster, given: given, context: context)
      var pending: [NodeID: (machine: SSHDestination, package: WarrenPackage)] = [:]
      for node in start.order(of: Set(outdated.map(\.id))) {
        guard let machine = found[node.id] else { continue }
        try machine.requireSupported()
        pending[node.id] = (machine.destination, try packages.fitting(machine))
        Terminal.safeLine(
          "\(node.id) (\(machine.destination)): \(node.description.warrenVersion) → \(packages.version)")
      }
      for node in left { Terminal.safeLine("\(node.id) is down and SSH does not reach it, so it is skipped") }
      for node in left where node.hasUnfinishedUpgrade {
        Terminal.warn("\(node.id) went down during its upgrade; unless it is off, the package may be the cause")
      }
      if outdated.contains(where: { $0.description.featureLevel < .release09 }) { try await nameStreams(client) }
      try confirmation.require("Upgrade \(counted(pending.count, "node"))?")
      let backup = try await backUp(cluster, before: packages.version, client)
      var current = start
      while let node = current.order(of: Set(pending.keys)).first, let step = pending.removeValue(forKey: node.id) {
        do {
          current = try await upgrade(
            node, on: step.machine, with: step.package, from: current, skipping: skipped, client)
        } catch let error as WarrenError {
          throw WarrenError(error.code, "the upgrade stopped at \(node.id); \(error.message); \(ways(node, backup))")
        }
      }
      try Self.requireNone(left, version: packages.version)
      Terminal.line("✓ Every node runs Warren \(packages.version)")
    }
  }

  private func nameStreams(_ client: WarrenClient) async throws {
    let volumes = try await client.allVolumes(paths: true, options.callOptions).volumes.filter(
      \.standbyStatus.policy.wal)
    if volumes.isEmpty { return }
    Terminal.warn(
      "the log of \(volumes.map(\.name).abridgedList) stops streaming until both of its nodes are upgraded, and for "
        + "good if PostgreSQL is older than 13 or shares its standby with other data; copies are sent instead")
  }

  private static func requireNone(_ left: [ClusterNode], version: String) throws {
    if left.isEmpty { return }
    throw WarrenError(
      .unavailable,
      "the other nodes run Warren \(version), but these workers are down and were not upgraded: "
        + "\(left.map(\.id.rawValue).sorted().joined(separator: ", ")); run this command again when they are back")
  }

  private func upgrade(
    _ node: ClusterNode, on machine: SSHDestination, with package: WarrenPackage, from before: UpgradeProgress,
    skipping skipped: Set<NodeID>, _ client: WarrenClient
  ) async throws -> UpgradeProgress {
    Terminal.note("Upgrading \(node.id)")
    let running = try await tasks(on: node, client).filter { $0.status.state == .running }
    let after = try await client.withOrderedRestart(of: node.id, options.callOptions) {
      try await package.install(on: machine)
      // Installing the package succeeds even if the daemon then fails to start, so check that the daemon is running.
      try await machine.run(
        "systemctl is-active --quiet warren.service || { echo 'its daemon is not running' >&2; exit 1; }",
        to: "restart Warren")
      return try await awaitHealth(of: node.id, version: package.version, skipping: skipped, client)
    }
    if let failover = after.failovers(since: before).first { throw WarrenError(.failedPrecondition, failover) }
    let now = Dictionary(try await tasks(on: node, client).map { ($0.id, $0.status) }) { $1 }
    for task in running where now[task.id].map({ $0.attempt != task.status.attempt }) == true {
      Terminal.warn("\(task.serviceName) has restarted on \(node.id) meanwhile; see: warren task inspect \(task.id)")
    }
    for task in running where task.slot > 0 && now[task.id] == nil {
      Terminal.warn("\(task.serviceName) was replaced on \(node.id) meanwhile; see: warren task inspect \(task.id)")
    }
    Terminal.safeLine("✓ Node upgraded: \(node.id)")
    return after
  }

  /// Waits until the cluster has been healthy for 5 s. One check is not enough, because a dead node still looks ready
  /// until it misses heartbeats. The delay also lets failover leases be renewed before the next node restarts.
  private func awaitHealth(
    of id: NodeID, version: String, skipping skipped: Set<NodeID>, _ client: WarrenClient
  ) async throws -> UpgradeProgress {
    let deadline = ContinuousClock.now + (options.settings.timeout ?? .seconds(180))
    var healthySince = ContinuousClock.now
    while true {
      var obstacle: String?
      do {
        let progress = try await look(client).without(skipped)
        let node = progress.nodes.first { $0.id == id }
        obstacle = node?.description.warrenVersion == version ? progress.obstacle : "it does not report \(version)"
        // Check that the worker has reconnected to a manager: listing its images fails otherwise.
        if obstacle == nil, node?.isWorker == true { _ = try await client.images(on: id.rawValue, options.callOptions) }
        if obstacle == nil, .now - healthySince > .seconds(5) { return progress }
      } catch let error as WarrenError { obstacle = error.message }
      if let obstacle {
        if .now > deadline { throw WarrenError(.deadlineExceeded, obstacle) }
        healthySince = .now
      }
      try await Task.sleep(for: .seconds(1))
    }
  }

  private func look(_ client: WarrenClient) async throws -> UpgradeProgress {
    let info = try await client.call { try await $0.getClusterInfo(.init(), options: options.callOptions) }
    return UpgradeProgress(
      nodes: try await client.clusterNodes(options.callOptions), info: info,
      volumes: try await client.allVolumes(paths: true, options.callOptions).volumes)
  }

  private func tasks(on node: ClusterNode, _ client: WarrenClient) async throws -> [Warren_V1_Task] {
    try await client.allTasks(service: "", node: node.id.rawValue, currentOnly: true, options.callOptions)
  }

  /// Backs up the cluster's state, and returns a glob for the backups of all attempts at this upgrade. After a partial
  /// upgrade, only the first attempt's backup may still be readable by the old version.
  private func backUp(_ cluster: ClusterID, before version: String, _ client: WarrenClient) async throws -> String {
    let directory = try ContextDirectory()
    try directory.prepare()
    let time = TimeText.wholeSeconds(TimeText.now()).filter { $0 != ":" && $0 != "-" }
    let prefix = "\(directory.path)/\(cluster)-before-\(version)-"
    let path = "\(prefix)\(time).backup"
    let file = try NewFile(path)
    defer { file.discard() }
    _ = try await client.backUpCluster(options.streamOptions) { try file.write($0) }
    try file.finish()
    Terminal.safeLine("✓ Backup written: \(path); it holds the cluster's keys, so delete it when you are sure")
    return "\(prefix)*.backup"
  }

  private func ways(_ node: ClusterNode, _ backup: String) -> String {
    "see 'journalctl -u warren' there; to resume, run this command again, if need be with a corrected package; "
      + "to go back, install \(node.description.warrenVersion) on the upgraded nodes, and if all managers were "
      + "upgraded, restore the oldest of \(backup) (see \"Going back\" in the upgrade guide)"
  }
}
