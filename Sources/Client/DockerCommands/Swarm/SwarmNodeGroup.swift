import ArgumentParser
import ClientKit
import ClusterModel
import CommandKit
import DockerObjects
import SwiftProtobuf
import WarrenAPI
import WarrenProto

struct SwarmNodeGroup: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "node", abstract: "Manage nodes as in Swarm.", discussion: example("warren docker node ls"),
    subcommands: [SwarmNodeLs.self, SwarmNodePs.self, SwarmNodeInspect.self, SwarmNodeUpdate.self])
}

struct SwarmNodeLs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ls", abstract: "List the nodes.", discussion: example("warren docker node ls"), aliases: ["list"])

  @OptionGroup var list: ListOptions

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      let records = try list.objects(among: try await cluster.nodeDocuments()).map { row($0, own: cluster.ownNode) }
      try list.print(
        swarm: records,
        columns: [
          "ID": "ID", "Hostname": "HOSTNAME", "Status": "STATUS", "Availability": "AVAILABILITY",
          "ManagerStatus": "MANAGER STATUS", "EngineVersion": "ENGINE VERSION",
        ])
    }
  }

  private func row(_ node: Google_Protobuf_Struct, own: NodeID?) -> Google_Protobuf_Struct {
    let id = node.at("ID").stringValue
    let isOwn = id == own?.rawValue
    let isLeader = node.at("ManagerStatus", "Leader").boolValue
    var row = Google_Protobuf_Struct(texts: [
      "ID": isOwn && list.format == "table" && !list.quiet ? "\(id) *" : id,
      "Hostname": node.at("Description", "Hostname").stringValue,
      "Status": node.at("Status", "State").stringValue.capitalizedFirst,
      "Availability": node.at("Spec", "Availability").stringValue.capitalizedFirst,
      "ManagerStatus": isLeader ? "Leader" : node.at("ManagerStatus", "Reachability").stringValue.capitalizedFirst,
      "EngineVersion": node.at("Description", "Engine", "EngineVersion").stringValue,
    ])
    row["Self"] = .init(isOwn)
    return row
  }
}

struct SwarmNodePs: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ps", abstract: "List the tasks of nodes.", discussion: example("warren docker node ps edge-3"))

  @Argument(help: "Ids or host names.") var names = ["self"]
  @OptionGroup var list: ListOptions

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      let ids = try names.map { try cluster.node($0) }
      try list.print(tasksOf: try await cluster.workload(), in: cluster) { $0.nodeID.map(ids.contains) == true }
    }
  }
}

struct SwarmNodeInspect: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "inspect", abstract: "Show nodes as JSON.",
    discussion: example("warren docker node inspect -f '{{.Spec.Labels}}' self"))

  @OptionGroup var inspected: SwarmInspectOptions

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      let nodes = try await cluster.nodeDocuments()
      try inspected.print("node") { name in
        (try? cluster.node(name)).flatMap { nodes.find($0.rawValue) }
      }
    }
  }
}

struct SwarmNodeUpdate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "update", abstract: "Change a node's labels, or begin or end a drain.",
    discussion: example("warren docker node update --label-add db=true edge-3"))

  enum Availability: String, Choice { case active, drain }

  @Argument(help: "Id or host name.") var name: String
  @Option(help: "A drain leaves the tasks whose data is on the node.") var availability: Availability?
  @Option(help: ArgumentHelp("Set a label (repeatable).", valueName: "key=value")) var labelAdd: [String] = []
  @Option(help: ArgumentHelp("Remove a label (repeatable).", valueName: "key")) var labelRm: [String] = []

  func run() async throws {
    try await SwarmCluster.connected { cluster in
      let call = cluster.options.callOptions
      var request = Warren_V1_UpdateNodeRequest()
      request.id = try cluster.node(name).rawValue
      request.labels = Dictionary(labelAdd.map(\.keyAndValue)) { $1 }
      request.removedLabels = labelRm
      if let availability { request.availability = availability == .drain ? .drain : .active }
      // Swarm stops the tasks at once, and scripts do not wait long for that.
      if availability == .drain { request.drainGrace = Duration.seconds(30).wire }
      _ = try await cluster.client.call { [request] in try await $0.updateNode(request, options: call) }
      Terminal.safeLine(name)
      guard availability == .drain else { return }
      // Swarm would move these too, and a script may go on to turn the machine off.
      let staying = try await cluster.client.allTasks(service: "", node: request.id, currentOnly: true, call)
        .filter { $0.isPinned && !$0.status.state.isTerminal }
      Terminal.warnings(staying.map { "\($0.displayName) stays, because \($0.pinnedData) is on \(request.id)" })
    }
  }
}
