import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

struct ComposeVolumes: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "volumes", abstract: "List the project's named volumes.",
    discussion: example("warren compose volumes", "warren compose volumes -q db"))

  @Argument(help: "Only those that these services mount.") var services: [String] = []
  @OptionGroup var list: ListOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let project = try Project(common, naming: services)
    try await project.options.withClient { client in
      let names = Set(try await project.deployed(services, client).map(\.spec.name))
      let volumes = try await client.allVolumes(project.options.callOptions).volumes.filter {
        $0.labels[ServiceSpec.stackLabel] == project.name && !$0.hasOwner
          && (services.isEmpty || $0.services.contains(where: names.contains))
      }
      try list.print(volumes: volumes, in: await ContainerIndex(client, project.options))
    }
  }
}
