import ClusterModel
import Foundation
import ProgramSupport

/// A service of Swarm, as it was found.
struct SwarmService: Codable, Sendable {
  /// A task that is meant to run, and has a node.
  struct Task: Codable, Sendable {
    let id: String
    /// 0 for a global service.
    let slot: Int
    /// The node's id in Warren and in Swarm.
    let node: String
    let swarmNode: String
    let container: String
    /// Swarm counts a task as running only once its health check has passed.
    let isRunning: Bool
    var imageID = ""
    var mounts: [DockerContainer.Mount] = []

    var nodeID: NodeID { NodeID(node) }
    var hasData: Bool { mounts.contains { $0.volume != nil || $0.dataPath != nil } }
  }

  private(set) var id: String
  private(set) var spec: SwarmSpec
  /// Sorted by slot and node.
  private(set) var tasks: [Task]
  /// Swarm's ids of the nodes of its tasks, by slot. Unlike `tasks`, this counts those that wait for their restart.
  let placedNodes: [String]
  /// Warren's id of the node that has its data, if it has no task, and that is one node.
  var home: String?
  /// Whether Swarm runs a task of it, or is about to.
  private(set) var isActive: Bool
  let isUpdating: Bool
  /// The number of tasks that the spec asks for.
  private(set) var wantedCount: Int
  /// The published ports, such as `80/tcp`, including those that Swarm has chosen.
  let ports: [String]

  /// - Parameter nodes: Warren's nodes, by their ids in Swarm.
  init(_ service: DockerObject, spec: SwarmSpec, tasks all: [DockerObject], nodes: [String: NodeID]) {
    id = service["ID"].text
    self.spec = spec
    let live = all.filter { !["complete", "failed", "shutdown", "rejected"].contains($0["Status"]["State"].text) }
    isActive = live.contains { ["ready", "running", "complete"].contains($0["DesiredState"].text) }
    placedNodes = live.filter { ["ready", "running"].contains($0["DesiredState"].text) }
      .sorted { $0["Slot"].number < $1["Slot"].number }.map { $0["NodeID"].text }.filter { !$0.isEmpty }
    tasks = live.filter { $0["DesiredState"].text == "running" }.compactMap { task in
      nodes[task["NodeID"].text].map {
        Task(
          id: task["ID"].text, slot: Int(task["Slot"].number), node: $0.rawValue, swarmNode: task["NodeID"].text,
          container: task["Status"]["ContainerStatus"]["ContainerID"].text,
          isRunning: task["Status"]["State"].text == "running")
      }
    }.sorted { ($0.slot, $0.node) < ($1.slot, $1.node) }
    // After an update has paused, tasks may run another image than the spec names.
    let image = spec["TaskTemplate"]["ContainerSpec"]["Image"]
    let isBehind = live.contains {
      $0["Status"]["State"].text == "running" && $0["Spec"]["ContainerSpec"]["Image"] != image
    }
    isUpdating = isBehind || ["updating", "rollback_started"].contains(service["UpdateStatus"]["State"].text)
    wantedCount = Int(service["ServiceStatus"]["DesiredTasks"].number)
    ports = service["Endpoint"]["Ports"].items.filter { $0["PublishedPort"].number > 0 }.map {
      "\($0["PublishedPort"].number)/\($0["Protocol"].text)"
    }
  }

  /// Adds each task's image and mounts, and drops the tasks that have no container yet.
  mutating func describeTasks(by containers: [String: DockerContainer]) {
    tasks = tasks.compactMap { task in
      guard let container = containers[task.container] else { return nil }
      var task = task
      task.imageID = container.imageID
      task.mounts = container.mounts
      return task
    }
  }

  /// Takes the spec that the owner has deployed since. The recorded tasks still say where the data is.
  mutating func adoptSpec(of live: SwarmService) {
    if live.id == id, live.spec == spec { return }
    id = live.id
    spec = live.spec
    wantedCount = live.wantedCount
    isActive = live.isActive
  }

  var name: String { spec["Name"].text }
  var stack: String? { spec["Labels"].entries.first { $0.key == ServiceSpec.stackLabel }?.value.text }
  var container: DockerObject { spec["TaskTemplate"]["ContainerSpec"] }
  private var mode: String { spec["Mode"].entries.first?.key ?? "" }
  var isGlobal: Bool { mode.hasPrefix("Global") }
  var isJob: Bool { mode.hasSuffix("Job") }
  var runningCount: Int { tasks.count(where: \.isRunning) }

  /// Whether its work has ended. A takeover does not change such a service, because any update would run it again.
  var isLeftAlone: Bool { isJob || wantedCount > 0 && !isActive && ports.isEmpty && !isCronjob }
  /// Whether swarm-cronjob starts it. That tool leaves it with one replica whose task has ended.
  var isCronjob: Bool { spec["Labels"]["swarm.cronjob.enable"].text == "true" }
}

/// The spec of a Swarm's service. It keeps all fields, also those that Warren does not know.
struct SwarmSpec: Codable, Equatable, Sendable {
  /// The label of a service that a takeover has changed, and of a container that holds its volumes. `docker stack
  /// deploy` removes it, so a spec without it is the owner's.
  static let label = "io.warren.takeover"
  /// A constraint that no node meets. A global service cannot be scaled, and swarm-cronjob scales a service up.
  private static let nowhere = "node.id==taken-over-by-warren"

  let json: String
  private let object: DockerObject

  /// - Parameter value: a result of `JSONSerialization`.
  init(_ value: Any?) throws {
    try self.init(
      json: String(decoding: JSONSerialization.data(withJSONObject: value ?? [:], options: .sortedKeys), as: UTF8.self))
  }

  private init(json: String) throws {
    self.json = json
    object = try DockerObject(json: Array(json.utf8))
  }

  init(from decoder: any Decoder) throws { try self.init(json: String(from: decoder)) }

  func encode(to encoder: any Encoder) throws { try json.encode(to: encoder) }

  subscript(key: String) -> DockerObject { object[key] }

  var isChangedByTakeover: Bool { !self["Labels"][Self.label].text.isEmpty }

  /// The spec that runs no task, and publishes no port. The routing mesh holds a port even for a service without tasks.
  func stopped() throws -> SwarmSpec {
    try limited(to: 0, by: [Self.nowhere]).setting(["EndpointSpec", "Ports"]) { _ in nil }
  }

  /// The spec with more constraints, and with this many replicas unless it is global.
  func limited(to replicas: Int, by constraints: [String]) throws -> SwarmSpec {
    try setting(["Labels", Self.label]) { _ in "true" }
      .setting(["TaskTemplate", "Placement", "Constraints"]) { ($0 as? [String] ?? []) + constraints }
      .scaled(to: replicas)
  }

  func scaled(to replicas: Int) throws -> SwarmSpec {
    guard self["Mode"].entries.first?.key == "Replicated" else { return self }
    return try setting(["Mode", "Replicated", "Replicas"]) { _ in replicas }
  }

  /// The spec with a volume of this name at the target, in place of an anonymous one.
  func mounting(_ volume: String, at target: String) throws -> SwarmSpec {
    try setting(["TaskTemplate", "ContainerSpec", "Mounts"]) { old in
      let others = (old as? [[String: Any]] ?? []).filter { ($0["Target"] as? String)?.normalisedPath != target }
      return others + [["Type": "volume", "Source": volume, "Target": target]]
    }
  }

  private func setting(_ path: [String], to value: (Any?) -> Any?) throws -> SwarmSpec {
    func change(_ old: Any?, at path: ArraySlice<String>) -> Any? {
      guard let key = path.first else { return value(old) }
      var fields = old as? [String: Any] ?? [:]
      fields[key] = change(fields[key], at: path.dropFirst())
      return fields
    }
    return try SwarmSpec(change(JSONSerialization.jsonObject(with: Data(json.utf8)), at: path[...]))
  }
}

/// The part of a takeover's record that only Swarm needs.
struct SwarmRecord: Codable, Sendable {
  struct Volume: Codable, Equatable, Sendable {
    let name: String
    let node: String
  }

  struct Secret: Codable, Sendable {
    let name: String
    let isConfig: Bool
  }

  /// The command that resumes the takeover.
  let command: String
  /// The stacks' services. Empty until the takeover is about to stop them.
  var services: [SwarmService] = []
  /// Docker's volumes, by the names of their copies.
  var volumes: [String: Volume] = [:]
  /// The secrets and configs that the takeover has created in Warren, or was about to create.
  var secrets: [Secret] = []
  /// The image of each service whose tag no longer means what Swarm runs.
  var images: [String: String] = [:]
  /// The digests of the images that Swarm runs, on any node.
  var digests: Set<String> = []
}
