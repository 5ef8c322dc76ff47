import ClusterModel
import RaftStorage

/// Implements `cluster recover`, which makes this the only manager, or salvages the intact part of a damaged log.
package struct ClusterRecovery: Sendable {
  let dataDir: String
  let bindAddr: String?
  let apiAddr: String?
  let advertiseAddr: String?
  let yes: Bool
  let force: Bool
  let console: Console

  package init(
    dataDir: String, bindAddr: String?, apiAddr: String?, advertiseAddr: String?, yes: Bool, force: Bool,
    console: Console
  ) {
    self.dataDir = dataDir
    self.bindAddr = bindAddr
    self.apiAddr = apiAddr
    self.advertiseAddr = advertiseAddr
    self.yes = yes
    self.force = force
    self.console = console
  }

  package func run() async throws {
    let directory = DataDirectory(dataDir)
    guard LogDatabase.exists(dataDirectory: directory.path) else {
      try directory.refuseWorker()
      throw WarrenError(.notFound, "\(directory.path) holds no manager; name its data directory with --data-dir")
    }
    try SupersededMark(directory.path).check()
    if let demoted = try directory.demotedCredentials() {
      throw WarrenError(
        .failedPrecondition,
        "node \(demoted.identity.node) in \(directory.path) was made a worker; start it: warren start --data-dir \(directory.path)"
      )
    }
    let recovery = LogRecovery(dataDirectory: directory.path)
    let content = try recovery.read()
    let report = content.report
    console.write(Self.text(report))
    if report.isAmongOthers {
      var addresses = DaemonSettings()
      (addresses.bindAddress, addresses.apiAddress, addresses.advertiseAddress) = (bindAddr, apiAddr, advertiseAddr)
      return try await LastManager(
        directory: directory, recovery: recovery, content: content, addresses: addresses, console: console
      ).recover(
        confirmed: yes, forced: force, command: recoverCommand)
    }
    if bindAddr != nil || apiAddr != nil || advertiseAddr != nil {
      throw WarrenError(
        .invalidArgument, "this manager is the only one already; give its new addresses to 'warren start'")
    }
    guard report.damage != nil else {
      return console.line("Nothing to recover: it is the only manager already, and its log is intact.")
    }
    guard yes else { return console.line("Nothing was changed. To keep the intact part: \(recoverCommand)") }
    let done = try recovery.recover()
    console.line("✓ Recovered up to entry \(done.lastIntactIndex)")
    if let aside = done.keptAside { console.line("  The damaged files are in \(aside)") }
    console.line("  Start it with: warren start --data-dir \(dataDir)")
  }

  /// The command line that the user typed, with `--yes` added.
  private var recoverCommand: String {
    let options = [("--bind-addr", bindAddr), ("--api-addr", apiAddr), ("--advertise-addr", advertiseAddr)]
    return "warren cluster recover --data-dir \(dataDir)"
      + options.map { name, value in value.map { " \(name) \($0)" } ?? "" }.joined() + " --yes"
  }

  static func text(_ report: LogRecovery.Report) -> String {
    var lines = ["Cluster: \(report.identity.clusterID)", "Node: \(report.identity.nodeID)"]
    if let damage = report.damage { lines.append("Damage: \(damage)") }
    lines += [
      "Intact up to entry: \(report.lastIntactIndex)", "Known to have been written: \(report.lastKnownIndex)",
      "Lost: \(report.lostEntries) entries",
    ]
    return lines.map { $0 + "\n" }.joined()
  }
}
