import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenAPI

struct DockerTop: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "top", abstract: "List the processes of a container.",
    discussion: example("warren docker top shop-web-1"))

  @Argument(help: "Name or id.") var container: String

  func run() async throws {
    try await ContainerIndex.connected { index in
      let found = try index.find(container)
      guard found.state == .running else {
        throw WarrenError(.failedPrecondition, "container \(found.name) is not running; see 'warren docker ps -a'")
      }
      try await ProcessListing.show(tasks: [found.task.wire], client: index.client, options: index.options)
    }
  }
}
