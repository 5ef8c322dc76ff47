import ArgumentParser
import ClusterModel
import CommandKit
import Manifests
import NodeDaemon

struct LeaveCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "leave", abstract: "Take this machine out of its cluster.",
    discussion: example(
      "warren leave", "warren leave --force",
      note:
        "The daemon must be running. The node is drained and removed; the daemon then deletes its keys and log, and ends. It is "
        + "refused if the other managers would lose their quorum."
    ))

  @Option(
    help: ArgumentHelp("The node's data directory.", valueName: "path"), completion: .directory,
    transform: PathText.parse)
  var dataDir = "/var/lib/warren"
  @Flag(
    help: """
      Do not drain, and leave even if the other managers lose their quorum, or no daemon runs. A worker without a \
      daemon leaves also if no manager answers.
      """)
  var force = false
  @Option(durationHelp: "How long to wait for the drain (default: 5m).")
  var timeout: Duration?

  func run() async throws {
    try await NodeDeparture(dataDir: dataDir, force: force, console: Terminal.console) { [timeout] client, node in
      try await client.showDrain(of: node, timeout: timeout ?? .seconds(300))
    }.run()
  }
}
