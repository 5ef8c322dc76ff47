import ArgumentParser
import ClusterModel
import CommandKit
import Manifests

struct ServiceStop: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stop", abstract: "Stop the containers of services until they are started.",
    discussion: example(
      "warren service stop web db",
      note: "They stay stopped through reboots, and keep their logs, volumes and files."))

  @Option(
    help: ArgumentHelp("Time until SIGKILL (default: the service's own).", valueName: "duration"),
    transform: DurationText.parse)
  var stopTimeout: Duration?
  @OptionGroup var control: ControlOptions

  func run() async throws { try await control.run(.stop, grace: stopTimeout, result: "stopped") }
}
