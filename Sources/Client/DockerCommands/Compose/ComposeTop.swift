import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct ComposeTop: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "top", abstract: "List the processes of the containers.",
    discussion: example("warren compose top", "warren compose top web"))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    try await project.options.withClient { client in
      let containers = try await project.containers(of: project.deployed(services, client), client)
      let names = Set(containers.filter { $0.state == .running }.map(\.task.serviceName)).sorted()
      if names.isEmpty { return }
      try await ProcessListing.show(of: names, client: client, options: project.options)
    }
  }
}
