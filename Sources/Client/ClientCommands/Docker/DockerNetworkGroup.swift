import ArgumentParser
import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct DockerNetworkGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "network", abstract: "Manage networks.", discussion: example("warren docker network ls"),
    subcommands: [DockerNetworkCreate.self, DockerNetworkLs.self, DockerNetworkInspect.self, DockerNetworkRm.self])
}

struct DockerNetworkCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a network.",
    discussion: example("warren docker network create proxy"))

  enum Driver: String, Choice { case bridge, overlay }

  @Argument(help: "Its name.") var name: String
  @Flag(name: .customLong("internal"), help: "Give its containers no way out of the cluster.") var isInternal = false
  @Option(help: ArgumentHelp("Label it.", valueName: "key=value"), transform: ServiceLabel.init(parsing:))
  var label: [ServiceLabel] = []
  // Every network spans the cluster, and any container can join it.
  @Option(name: .shortAndLong, help: .hidden) var driver = Driver.bridge
  @Flag(help: .hidden) var attachable = false

  func run() async throws {
    var request = Warren_V1_CreateNetworkRequest()
    request.name = name
    request.internal = isInternal
    request.labels = label.byKey
    request.requestID = newRequestID()
    let answer = try await GlobalOptions.parse([]).call { [request] in try await $0.createNetwork(request, options: $1)
    }
    Terminal.line(answer.network.id)
  }
}

struct DockerNetworkLs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the networks.",
    discussion: example("warren docker network ls -qf name=proxy"), aliases: ["list"])

  @OptionGroup var list: ListOptions

  func run() async throws {
    let options = try GlobalOptions.parse([])
    let networks = try await options.withClient { try await $0.allNetworks(options.callOptions) }
    let rows = networks.sorted(on: \.name).map { network in
      ListOptions.Row(
        record: .init(texts: [
          "ID": network.id, "Name": network.name, "Driver": "bridge", "Scope": "local",
          "Internal": "\(network.internal)", "Labels": network.composeLabels.labelText,
        ]),
        attributes: [
          "name": [network.name], "id": [network.id], "label": network.composeLabels.labelAttributes,
          "driver": ["bridge"],
        ])
    }
    try list.print(
      rows, filters: ["name", "id", "label", "driver"],
      columns: ["ID": "NETWORK ID", "Name": "NAME", "Driver": "DRIVER", "Scope": "SCOPE"])
  }
}

struct DockerNetworkInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show networks as JSON.",
    discussion: example("warren docker network inspect proxy"))

  @Argument(help: "Names or ids.") var names: [String]
  @Option(name: .shortAndLong, help: "json, or a template such as '{{.Id}}'.") var format: String?

  func run() async throws { try await Inspection.print(names, kinds: [.network], format: format) }
}

struct DockerNetworkRm: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rm", abstract: "Delete networks that no service is in.",
    discussion: example("warren docker network rm proxy"), aliases: ["remove"])

  @Argument(help: "Names or ids.") var names: [String]
  @Flag(name: .shortAndLong, help: "A network that does not exist is ignored.") var force = false

  func run() async throws {
    let options = try GlobalOptions.parse([])
    try await options.withClient { client in
      for name in names {
        do {
          _ = try await client.deleteNetwork(try await client.network(name, options.callOptions), options.callOptions)
        } catch  where force && ErrorKind(error) == .notFound { continue }
        Terminal.safeLine(name)
      }
    }
  }
}
