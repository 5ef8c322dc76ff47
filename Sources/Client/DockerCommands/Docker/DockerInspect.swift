import ArgumentParser
import CommandKit

struct DockerInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show containers, images, volumes or networks as JSON.",
    discussion: example("warren docker inspect -f '{{.State.Running}}' shop-db-1"))

  @Argument(help: "Names or ids.") var names: [String]
  @Option(name: .shortAndLong, help: "json, or a template such as '{{.State.Status}}'.") var format: String?
  @Option(help: "Only objects of this kind.") var type: Inspection.Kind?

  func run() async throws {
    try await Inspection.print(names, kinds: type.map { [$0] } ?? Inspection.Kind.allCases, format: format)
  }
}
