import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct DockerCp: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cp", abstract: "Copy files between a container and this machine.",
    discussion: example("warren docker cp shop-web-1:/etc/app.conf ."))

  @Argument(help: "CONTAINER:PATH, a local path, or - for a tar archive on standard input.") var source: String
  @Argument(help: "CONTAINER:PATH, a local path, or - for a tar archive on standard output.") var destination: String
  @Flag(name: .shortAndLong, help: "Give the files in the container to its user.") var archive = false
  @Flag(name: [.customShort("L"), .long], help: "Follow the source if it is a symbolic link.") var followLink = false
  @Flag(name: .shortAndLong, help: .hidden) var quiet = false

  func run() async throws {
    var copy = try ContainerCopy(source: source, destination: destination)
    try await ContainerIndex.connected { index in
      let task = try index.find(copy.service).task
      copy.service = task.serviceName
      copy.choice = .task(task.id.rawValue)
      copy.archive = archive
      copy.followsLink = followLink
      try await copy.run(client: index.client, options: index.options)
    }
  }
}
