import ArgumentParser
import CommandKit
import Manifests
import NodeDaemon

struct ResetCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reset", abstract: "Remove this machine's containers, links, firewall rules and state.",
    discussion: example(
      "warren reset", "warren reset --volumes --yes",
      note:
        "It stops and disables the systemd unit. The cluster is not notified: to remove a node from a running cluster, use 'warren leave'."
    ))

  @Option(
    help: ArgumentHelp("The node's data directory.", valueName: "path"), completion: .directory,
    transform: PathText.parse)
  var dataDir = "/var/lib/warren"
  @Flag(help: "Also delete the data of the volumes on this machine.") var volumes = false
  @OptionGroup var confirmation: Confirmation

  func run() async throws {
    let reset = try NodeReset(dataDir: dataDir, deletesVolumes: volumes, console: Terminal.console)
    if let warning = reset.quorumWarning { Terminal.warn(warning) }
    try confirmation.require(
      "This stops all of Warren's containers here and deletes \(dataDir), \(volumes ? "with" : "except for") the volumes. "
        + "If this is the only manager, the cluster and its secrets are gone. Continue?")
    try await reset.run()
  }
}
