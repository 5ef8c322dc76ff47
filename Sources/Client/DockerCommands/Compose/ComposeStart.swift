import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import WarrenProto

struct ComposeStart: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "start", abstract: "Start stopped containers, and those that they depend on.",
    discussion: example("warren compose start", "warren compose start --wait web"))

  @Argument(help: "Services, as the Compose file names them (default: all).") var services: [String] = []
  @OptionGroup var waiting: HealthWaitOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  func run() async throws {
    let found = try Project(common, naming: services)
    try await found.change { client in
      var project = try await found.outlined(client)
      project.waitTimeout = waiting.timeout
      let keys = Array(try project.keys(services, withDependencies: true))
      let deployed = try await project.deployed(keys, client).filter { !$0.isOnlyForRuns }
      let missing = services.first { key in !deployed.contains { $0.spec.name == project.serviceName(key) } }
      if missing != nil || deployed.isEmpty {
        let subject = missing.map { "service \($0)" } ?? "project \(project.name)"
        throw WarrenError(.notFound, "\(subject) has no container to start; use 'warren compose up -d'")
      }
      let started = Set(deployed.map { project.key($0.spec.name) })
      let needed = Set(started.flatMap { project.entry($0)?.dependencies ?? [] }).intersection(keys)
      for key in needed.subtracting(started).sorted() {
        Terminal.warn("the dependency \(key) has no container; 'warren compose up -d' creates it")
      }
      try await project.control(.start, deployed, untilHealthy: waiting.wait, client)
    }
  }
}
