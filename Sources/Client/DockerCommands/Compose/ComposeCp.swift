import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit

struct ComposeCp: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "cp", abstract: "Copy files between a container and this machine.",
    discussion: example("warren compose cp web:/etc/app.conf .", "warren compose cp dump.sql db:/tmp"))

  @Argument(help: "SERVICE:PATH, a local path, or - for a tar archive on standard input.") var source: String
  @Argument(help: "SERVICE:PATH, a local path, or - for a tar archive on standard output.") var destination: String
  @Option(help: "Number of the replica (default: from the first, and to all).") var index: Int?
  @Flag(name: .shortAndLong, help: "Give the files in the container to its user.") var archive = false
  @Flag(name: [.customShort("L"), .long], help: "Follow the source if it is a symbolic link.") var followLink = false
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    var copy = try ContainerCopy(source: source, destination: destination)
    let key = copy.service
    let project = try Project(common, naming: [key])
    copy.service = project.serviceName(key)
    copy.choice = index.map { .slot($0) } ?? .any
    copy.archive = archive
    copy.followsLink = followLink
    try await project.change { client in
      if try await project.deployed([key], client).isEmpty {
        throw WarrenError(.notFound, "service \(key) has no container; use 'warren compose up -d'")
      }
      try await copy.run(client: client, options: project.options)
    }
  }
}
