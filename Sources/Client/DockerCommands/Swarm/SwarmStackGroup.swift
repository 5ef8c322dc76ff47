import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import DockerObjects
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct SwarmStackGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stack", abstract: "Manage stacks as in Swarm.",
    discussion: example("warren docker stack ls", note: "The subcommand config runs 'warren stack config'."),
    subcommands: [
      SwarmStackDeploy.self, SwarmStackLs.self, SwarmStackPs.self, SwarmStackServices.self, SwarmStackRm.self,
    ]
  )
}

struct SwarmStackLs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the stacks.", discussion: example("warren docker stack ls"), aliases: ["list"])

  @Option(help: "table, json, or a template such as '{{.Name}}'.") var format = "table"

  func run() async throws {
    let options = ClientSettings()
    let services = try await options.withClient { try await $0.allServices(options.callOptions) }
    let stacks = services.filter { !$0.deleting && !$0.isOnlyForRuns }.compactMap(\.stack)
    let records = Dictionary(grouping: stacks, by: \.self).sorted(on: \.key).map {
      Google_Protobuf_Struct(texts: ["Name": $0.key, "Services": "\($0.value.count)"])
    }
    let template = ["table": "table {{.Name}}\t{{.Services}}", "json": "{{json .}}"][format] ?? format
    Terminal.write(try RecordFormat.render(records, template: template))
  }
}

struct SwarmStackPs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the tasks of a stack.", discussion: example("warren docker stack ps shop"))

  @Argument(help: "Name of the stack.") var name: String
  @OptionGroup var list: ListOptions

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      let workload = try await cluster.workload(ofStack: name)
      // Scripts wait for a removal by this exit status.
      guard try !list.objects(among: workload.tasks).isEmpty else {
        throw WarrenError(.notFound, "nothing found in stack: \(name); see 'warren docker stack ls'")
      }
      try list.print(tasksOf: workload, in: cluster) { _ in true }
    }
  }
}

struct SwarmStackServices: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "services", abstract: "List the services of a stack.",
    discussion: example("warren docker stack services shop"))

  @Argument(help: "Name of the stack.") var name: String
  @OptionGroup var list: ListOptions

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      let services = try await cluster.workload(ofStack: name).services
      if services.isEmpty { return Terminal.safeNote("Nothing found in stack: \(name)") }
      try list.print(services: services)
    }
  }
}

struct SwarmStackRm: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rm", abstract: "Delete stacks, and wait until they are gone. Volumes are kept.",
    discussion: example("warren docker stack rm shop"), aliases: ["remove", "down"])

  @Argument(help: "Names of stacks.") var names: [String]
  // A script that does not ask for the wait usually sleeps instead, so waiting does no harm.
  @Flag(name: .shortAndLong, help: .hidden) var detach = false

  func run() async throws {
    let options = ClientSettings()
    try await options.withClient { client in
      let networks = try await client.allNetworks(options.callOptions)
      var missing: [String] = []
      for name in names {
        let project = Project(name: name, outline: nil, options: options)
        // A stack whose services were removed one by one still has its networks.
        let hasNetwork = networks.contains { $0.labels[ServiceSpec.stackLabel] == name }
        if try await project.deployed([], client).isEmpty, !hasNetwork {
          missing.append(name)
        } else {
          try await project.deleteStack(isDown: false, client)
        }
      }
      if missing.isEmpty { return }
      throw WarrenError(
        .notFound, "nothing found in stack: \(missing.joined(separator: ", ")); see 'warren docker stack ls'")
    }
  }
}
