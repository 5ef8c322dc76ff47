import ArgumentParser
import ClusterModel
import CommandKit
import Manifests

struct ServiceRestart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restart", abstract: "Restart the containers of services, with the same image and files.",
    discussion: example(
      "warren service restart web db",
      note: "All replicas restart at once. 'service update --force' replaces them one by one."))

  @Option(
    help: ArgumentHelp("Time until SIGKILL (default: the service's own).", valueName: "duration"),
    transform: DurationText.parse)
  var stopTimeout: Duration?
  @OptionGroup var control: ControlOptions

  func run() async throws { try await control.run(.restart, grace: stopTimeout, result: "restarted") }
}
