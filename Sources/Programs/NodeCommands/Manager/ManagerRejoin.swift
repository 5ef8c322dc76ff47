import ArgumentParser
import CommandKit
import Manifests
import NodeDaemon

struct ManagerRejoin: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rejoin", abstract: "Rejoin a manager whose log is damaged or lost.",
    discussion: example(
      "warren manager rejoin", "warren manager rejoin --data-dir /srv/warren --manager manager-1:8080",
      note:
        "Stop its daemon first; the other managers need a quorum. It keeps its name, keys and containers, and gets the log from the "
        + "others. Then start it again. If its keys are lost too, remove the node and join with a token."))

  @Option(
    help: ArgumentHelp("The data directory; no daemon may be using it.", valueName: "path"), completion: .directory,
    transform: PathText.parse)
  var dataDir = "/var/lib/warren"
  @Option(help: ArgumentHelp("API addresses of other managers (default: those it knew).", valueName: "host:port"))
  var manager: String?

  func run() async throws {
    try await ManagerRejoining(dataDir: dataDir, manager: manager, console: Terminal.console).run()
  }
}
