import ArgumentParser
import ClientKit
import CommandKit
import WarrenProto

struct ComposeScale: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "scale", abstract: "Run another number of replicas, until the next up.",
    discussion: example("warren compose scale web=3 worker=2", note: "It is 'up -d --scale' for these services."))

  @Argument(help: ArgumentHelp("A service and its number of replicas.", valueName: "service=count"))
  var counts: [String]
  @OptionGroup var preparing: PreparationOptions
  @OptionGroup(title: "Project") var common: ProjectOptions

  static func replicas(_ texts: [String]) throws -> [String: Int] {
    try texts.reduce(into: [:]) { counts, text in
      guard let match = text.wholeMatch(of: /(.+)=(\d+)/), let count = Int32(match.2) else {
        throw ValidationError("'\(text)' is not SERVICE=COUNT; use for example web=3")
      }
      counts[String(match.1)] = Int(count)
    }
  }

  func validate() throws { _ = try Self.replicas(counts) }

  func run() async throws {
    let replicas = try Self.replicas(counts)
    let files = try ProjectFiles(common, naming: Array(replicas.keys))
    let project = files.project
    let keys = try project.keys(Array(replicas.keys), withDependencies: !preparing.noDeps)
    var scope = Warren_V1_DeployScope()
    scope.names = keys.map(project.serviceName).sorted()
    scope.skipDependencies = preparing.noDeps
    try await project.options.withClient { client in
      let request = try ProjectDeploy.request(for: files, replicas: replicas, preparing)
      let deploy = try await ProjectDeploy(request, in: project, keys: keys, preparing, client)
      try await deploy.wait(for: deploy.commit(scope), untilHealthy: false)
    }
  }
}
