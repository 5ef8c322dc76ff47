import ArgumentParser
import ClusterModel
import CommandKit

struct DockerRm: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rm", abstract: "Remove containers, and their services.",
    discussion: example("warren docker rm -f web", note: "Named volumes are kept."))

  @Argument(help: "Names or ids.") var containers: [String]
  @Flag(name: .shortAndLong, help: "Also those that run. One that does not exist is ignored.") var force = false
  @Flag(name: .shortAndLong, help: "Move their anonymous volumes to the trash.") var volumes = false

  func run() async throws {
    try await ContainerIndex.connected { index in
      let present = try containers.filter { try !force || index.lookUp($0) != nil }
      let named = try present.map(index.findEvenIfUnstarted)
      if !force, let running = named.first(where: { [.running, .restarting].contains($0.state) }) {
        throw WarrenError(.failedPrecondition, "container \(running.name) is running; stop it first, or use --force")
      }
      try await index.remove(named, withAnonymousVolumes: volumes)
      present.forEach(Terminal.safeLine)
    }
  }
}
