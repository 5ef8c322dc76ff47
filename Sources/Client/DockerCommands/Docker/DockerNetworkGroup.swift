import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Manifests
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct DockerNetworkGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "network", abstract: "Manage networks.", discussion: example("warren docker network ls"),
    subcommands: [
      DockerNetworkCreate.self, DockerNetworkLs.self, DockerNetworkInspect.self, DockerNetworkConnect.self,
      DockerNetworkDisconnect.self, DockerNetworkRm.self, DockerNetworkPrune.self,
    ])
}

struct DockerNetworkCreate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "create", abstract: "Create a network.",
    discussion: example("warren docker network create proxy"))

  /// The network drivers. macvlan and ipvlan are unsupported, but are parsed so that the error can give advice.
  enum Driver: String, Choice { case bridge, overlay, macvlan, ipvlan }

  @Argument(help: "Its name.") var name: String
  @Flag(name: .customLong("internal"), help: "Give its containers no way out of the cluster.") var isInternal = false
  @Option(help: ArgumentHelp("Label it.", valueName: "key=value"), transform: ServiceLabel.init(parsing:))
  var label: [ServiceLabel] = []
  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("A driver option, as under driver_opts of a Compose file (repeatable).", valueName: "key=value"))
  var opt: [String] = []
  @Option(help: "Accepted with a warning: addresses come from the cluster's range.") var subnet: [String] = []
  @Flag(help: "Accepted with a warning: containers have IPv4 addresses only.") var ipv6 = false
  @Option(name: [.long, .customLong("ip-range"), .customLong("aux-address")], help: .hidden) var gateway: [String] = []
  // These options change nothing: every network spans the cluster, and any container can join it.
  @Option(name: .shortAndLong, help: .hidden) var driver = Driver.bridge
  @Flag(name: [.long, .customLong("ipv4")], help: .hidden) var attachable = false
  @Option(help: .hidden) var scope: String?

  /// - Returns: the request, and a warning for each option that has no effect.
  func request() throws -> (request: Warren_V1_CreateNetworkRequest, warnings: [String]) {
    guard driver == .bridge || driver == .overlay else {
      throw WarrenError(
        .invalidArgument,
        "the network driver \(driver) is not supported; to put a container on the LAN, use --network host")
    }
    var request = Warren_V1_CreateNetworkRequest()
    request.name = name
    request.internal = isInternal
    request.labels = label.byKey
    request.requestID = newRequestID()
    var warnings: [String] = []
    if !subnet.isEmpty || !gateway.isEmpty {
      warnings.append(
        "the subnet and its gateway have no effect: addresses come from the cluster's range, which "
          + "'warren network inspect \(name)' shows; a setting that trusts the subnet must name that range")
    }
    if ipv6 { warnings.append("--ipv6 has no effect: published ports answer on IPv6, but containers have IPv4 only") }
    for (key, value) in opt.map(\.keyAndValue) {
      do {
        switch try NetworkDriverOption(key: key, value: value) {
        case .hostAddress(let address):
          request.labels[ClusterNetwork.hostAddressLabel] = address.isEmpty ? nil : address
        case .ignored(let reason): warnings.append("--opt \(key) has no effect: \(reason)")
        case .refused(let hint): throw ValueError("--opt \(key) has no counterpart in Warren; \(hint)")
        case .satisfied: break
        }
      } catch { throw WarrenError(.invalidArgument, "\(error)") }
    }
    return (request, warnings)
  }

  func run() async throws {
    let (request, warnings) = try request()
    let answer = try await ClientSettings().call { try await $0.createNetwork(request, options: $1) }
    Terminal.warnings(warnings)
    Terminal.line(answer.network.id)
  }
}

struct DockerNetworkLs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the networks.",
    discussion: example("warren docker network ls -qf name=proxy"), aliases: ["list"])

  @OptionGroup var list: ListOptions

  func run() async throws {
    let options = ClientSettings()
    let networks = try await options.withClient { try await $0.allNetworks(options.callOptions) }
    let rows = networks.sorted(on: \.name).map { network in
      ListOptions.Row(
        record: .init(fields: [
          "ID": .init(network.id), "Name": .init(network.name), "Driver": "bridge", "Scope": "local",
          "Internal": .init("\(network.internal)"), "Labels": .init(texts: network.composeLabels),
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
    let options = ClientSettings()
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

extension [Warren_V1_Network] {
  /// Finds a network by name, or by at least four characters of its id. Docker's `bridge` is Warren's `default`.
  func find(_ text: String) -> Warren_V1_Network? {
    let name = text == "bridge" ? ClusterNetwork.default.name : text.lowercased()
    let byID = filter { text.count >= 4 && $0.id.hasPrefix(text) }
    return first { $0.name.lowercased() == name } ?? (byID.count == 1 ? byID.first : nil)
  }
}
