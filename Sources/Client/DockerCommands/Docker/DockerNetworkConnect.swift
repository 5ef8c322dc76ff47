import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import Deploying
import WarrenAPI
import WarrenProto

struct DockerNetworkConnect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "connect", abstract: "Add a container's service to a network, which replaces its containers.",
    discussion: example("warren docker network connect --alias shop proxy shop-web-1"))

  @Argument(help: "Name or id of the network.") var network: String
  @Argument(help: "Name or id of the container.") var container: String
  @Option(help: ArgumentHelp("A further name in this network (repeatable).", valueName: "name"))
  var alias: [String] = []

  func run() async throws {
    try await ContainerIndex.connected { try await $0.changeNetwork(network, of: container, by: connect) }
  }

  func connect(_ spec: inout ServiceSpec, to network: String) throws {
    var networks = spec.task.memberships
    if networks.contains(where: { $0.name == network.lowercased() }) {
      throw WarrenError(.alreadyExists, "\(container) is already in network \(network); nothing was changed")
    }
    // Do not carry the service-wide aliases into the new network, where an alias such as db may belong to another
    // service. Only the container's name is kept.
    let names = spec.task.networkAliases.filter { $0 == spec.containerName } + alias
    networks.append(NetworkAttachment(name: network, aliases: names.distinct { $0.lowercased() }))
    spec.task.networks = networks
    spec.task.networkAliases = []
  }
}

struct DockerNetworkDisconnect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "disconnect", abstract: "Take a container's service out of a network, which replaces its containers.",
    discussion: example("warren docker network disconnect proxy shop-web-1"))

  @Argument(help: "Name or id of the network.") var network: String
  @Argument(help: "Name or id of the container.") var container: String
  // Ignored: Docker needs this flag for stale endpoints of removed containers, which Warren does not have.
  @Flag(name: .shortAndLong, help: .hidden) var force = false

  func run() async throws {
    try await ContainerIndex.connected { try await $0.changeNetwork(network, of: container, by: disconnect) }
  }

  func disconnect(_ spec: inout ServiceSpec, from network: String) throws {
    guard spec.task.memberships.contains(where: { $0.name == network.lowercased() }) else {
      throw WarrenError(.notFound, "\(container) is not in network \(network); see 'warren docker inspect'")
    }
    spec.task.networks.removeAll { $0.name.lowercased() == network.lowercased() }
    // Refuse to leave the last network: a service that names no network would join `default`.
    if spec.task.networks.isEmpty {
      throw WarrenError(
        .failedPrecondition,
        "\(network) is the only network of \(container); nothing was changed; connect it to another one first")
    }
  }
}

extension ContainerIndex {
  /// Updates the container's service, and waits for the new containers.
  /// - Parameter change: edits the service's spec, given the network's name.
  fileprivate func changeNetwork(
    _ network: String, of name: String, by change: (inout ServiceSpec, String) throws -> Void
  ) async throws {
    let container = try find(name)
    try requireNoRun(among: [container])
    let old = try await client.service(container.task.serviceID.rawValue, options.callOptions)
    var spec = try ServiceSpec(wire: old.spec)
    guard spec.task.network == .bridge else {
      throw WarrenError(
        .failedPrecondition, "\(name) has no network of its own; create it again without its network mode")
    }
    if container.state == .exited, !old.control.stopped {
      throw WarrenError(.failedPrecondition, "\(name) has exited, and this change would run it again; start it first")
    }
    guard let found = try await client.allNetworks(options.callOptions).find(network) else {
      throw WarrenError(.notFound, "No such network: \(network); see 'warren docker network ls'")
    }
    try change(&spec, found.name)
    let wait = ServiceWait(client, options)
    var request = Warren_V1_UpdateServiceRequest()
    request.id = old.id
    request.version = old.meta.version
    request.spec = spec.wire
    request.localNodeID = try await client.prepared(spec, options.callOptions).localNodeID
    request.requestID = newRequestID()
    let answer = try await client.call { [request] in
      try await $0.updateService(request, options: options.callOptions)
    }
    Terminal.warn("the containers of \(spec.name) are replaced, and lose the files that are not in volumes")
    if spec.stack != nil { Terminal.warn("the next 'compose up' undoes this, unless you change the file too") }
    try [Finding](wire: answer.findings).printAboutData()
    _ = try await wait.forRollout(of: answer.service)
  }
}
