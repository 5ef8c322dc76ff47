import ArgumentParser
import CommandKit
import Manifests
import NodeDaemon

struct ClusterRecover: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover",
    abstract: "Continue with this manager alone, after a lost quorum or with a damaged log.",
    discussion: example(
      "warren cluster recover", "warren cluster recover --yes",
      "warren cluster recover --bind-addr 10.0.0.9:7946 --api-addr 10.0.0.9:8080 --yes",
      note:
        "Stop the daemon first. Without --yes it only says what would be done and what may be lost. The other managers are removed, "
        + "and refused when they return. The old log is kept."))

  @Option(
    help: ArgumentHelp("The data directory; no daemon may be using it.", valueName: "path"), completion: .directory,
    transform: PathText.parse)
  var dataDir = "/var/lib/warren"
  @Option(help: ArgumentHelp("New Raft address (default: as before).", valueName: "host:port")) var bindAddr: String?
  @Option(help: ArgumentHelp("New API address (default: as before).", valueName: "host:port")) var apiAddr: String?
  @Option(help: ArgumentHelp("New host that other nodes dial (default: as before).", valueName: "host"))
  var advertiseAddr: String?
  @Flag(help: "Do it.") var yes = false
  @Flag(help: "Recover although other managers can be reached. They must not run Warren any more.") var force = false

  func run() async throws {
    try await ClusterRecovery(
      dataDir: dataDir, bindAddr: bindAddr, apiAddr: apiAddr, advertiseAddr: advertiseAddr, yes: yes, force: force,
      console: Terminal.console
    ).run()
  }
}
