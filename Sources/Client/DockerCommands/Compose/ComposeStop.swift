import ArgumentParser
import ClientKit
import CommandKit
import WarrenProto

struct ComposeStop: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stop", abstract: "Stop the containers, and keep their files and logs.",
    discussion: example("warren compose stop", "warren compose stop -t 60 db"))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @OptionGroup var stopping: StopTimeout
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    try await project.change { client in
      try await project.control(.stop, project.deployed(services, client), grace: stopping.grace, client)
    }
  }
}
