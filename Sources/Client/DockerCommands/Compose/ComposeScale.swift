import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct ComposeScale: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "scale", abstract: "Run another number of replicas, until the next up.",
    discussion: example("warren compose scale web=3 worker=2", note: "It deploys nothing else from the files."))

  @Argument(help: ArgumentHelp("A service and its number of replicas.", valueName: "service=count"))
  var counts: [String]
  // Accepted for compatibility, and ignored: no dependency is touched.
  @Flag(help: .hidden) var noDeps = false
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
    let keys = replicas.keys.sorted()
    let project = try Project(common, naming: keys)
    try await project.change { client in
      let deployed = try await project.deployed(keys, client).filter { !$0.isOnlyForRuns }
      let counts = Dictionary(replicas.map { (project.serviceName($0.key), $0.value) }) { $1 }
      if let missing = keys.first(where: { key in !deployed.contains { $0.spec.name == project.serviceName(key) } }) {
        throw WarrenError(
          .notFound,
          "service \(missing) is not deployed; nothing was changed; "
            + "use 'warren compose up -d --scale \(missing)=\(replicas[missing, default: 1])'")
      }
      var scaled: [Warren_V1_Service] = []
      for service in deployed {
        scaled.append(
          try await client.scale(service.id, to: counts[service.spec.name, default: 1], project.options).service)
      }
      // As in Compose, a stopped service starts.
      try await project.control(.start, scaled.filter(\.control.stopped), client)
      for service in scaled {
        if !service.control.stopped { try await ServiceWait(client, project.options).forReplicas(of: service) }
        Terminal.note("✓ Service scaled: \(service.spec.name)")
      }
    }
  }
}
