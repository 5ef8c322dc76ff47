import ArgumentParser
import CommandKit

struct DockerStats: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stats", abstract: "Show the CPU, memory, network and disk usage of containers.",
    discussion: example("warren docker stats --no-stream"))

  @Argument(help: "Names or ids (default: all that run).") var containers: [String] = []
  @OptionGroup var stats: StatsOptions

  func run() async throws {
    try await ContainerIndex.connected { index in
      let chosen = Set(try containers.map(index.find).map(\.name))
      try await stats.show(index.client, index.options) { chosen.isEmpty || chosen.contains($0.name) }
    }
  }
}
