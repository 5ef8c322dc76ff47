import ArgumentParser
import ClientKit
import CommandKit
import Manifests
import WarrenProto

struct ComposeRestart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "restart", abstract: "Restart the containers, with the same image and configuration.",
    discussion: example("warren compose restart", "warren compose restart web"))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @Flag(help: "Do not restart the services that depend on them with 'restart: true'.") var noDeps = false
  @OptionGroup var stopping: StopTimeout
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    let keys = noDeps ? services : project.restarting(with: services)
    try await project.options.withClient { client in
      let deployed = try await project.deployed(keys, client).filter { !$0.wasNeverStarted }
        // A job's run that is ended is not repeated.
        .filter { !$0.spec.hasSchedule || $0.control.stopped || services.contains(project.key($0.spec.name)) }
      try await project.control(.restart, deployed, grace: stopping.grace, client)
    }
  }
}
