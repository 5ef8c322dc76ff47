import ArgumentParser
import ClusterModel
import CommandKit
import DockerObjects

struct SwarmServiceGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "service", abstract: "Manage services as in Swarm.",
    discussion: example(
      "warren docker service ls", "warren docker service update --force shop_web",
      note: "The subcommands logs, scale, update, rollback and rm run those of 'warren service'."),
    subcommands: [SwarmServiceLs.self, SwarmServicePs.self, SwarmServiceInspect.self])
}

struct SwarmServiceLs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the services.",
    discussion: example("warren docker service ls --filter name=shop_db --format '{{.Replicas}}'"), aliases: ["list"])

  @OptionGroup var list: ListOptions

  func run() async throws {
    try await SwarmCluster.connected { try list.print(services: try await $0.workload().services) }
  }
}

struct SwarmServicePs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the tasks of services.", discussion: example("warren docker service ps shop_db"))

  @Argument(help: "Names or ids.") var names: [String]
  @OptionGroup var list: ListOptions

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      let workload = try await cluster.workload()
      let services = workload.services
      let ids = try names.map { name in
        if let service = services.find(name) { return ServiceID(service.id) }
        throw WarrenError(.notFound, "no such service: \(name); see 'warren docker service ls'")
      }
      try list.print(tasksOf: workload, in: cluster) { ids.contains($0.serviceID) }
    }
  }
}

struct SwarmServiceInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show services as JSON.",
    discussion: example("warren docker service inspect -f '{{.UpdateStatus.State}}' shop_web"))

  @OptionGroup var inspected: SwarmInspectOptions

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      try inspected.print("service", find: try await cluster.workload().services.find)
    }
  }
}
