import ArgumentParser
import ClientKit
import CommandKit

struct ComposeStats: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stats", abstract: "Show the CPU, memory, network and disk usage of the containers.",
    discussion: example("warren compose stats --no-stream web"))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @OptionGroup var stats: StatsOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    try await project.options.withClient { client in
      let names = Set(try await project.deployed(services, client).map(\.spec.name))
      try await stats.show(client, project.options) {
        services.isEmpty ? $0.project == project.name : names.contains($0.task.serviceName)
      }
    }
  }
}
