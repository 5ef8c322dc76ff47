import ArgumentParser
import ClusterModel
import CommandKit
import WarrenProto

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
      let named = try present.map(index.find)
      if !force, let running = named.first(where: { [.running, .restarting].contains($0.state) }) {
        throw WarrenError(.failedPrecondition, "container \(running.name) is running; stop it first, or use --force")
      }
      let services = try index.services(of: named)
      try await index.endRuns(among: named, removing: true)
      let ofRuns = index.services.filter { service in
        service.spec.labels[DockerRun.oneOffLabel] != nil && named.contains { $0.task.serviceID.rawValue == service.id }
      }
      try await index.project.delete(
        (services + ofRuns).distinct(by: \.id), withAnonymousVolumes: volumes, index.client)
      present.forEach(Terminal.safeLine)
    }
  }
}
