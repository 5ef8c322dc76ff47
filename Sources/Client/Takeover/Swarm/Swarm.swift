import ClientKit
import ClusterModel
import Foundation
import Machines
import ProgramSupport
import WarrenAPI
import WarrenProto

/// A Docker Swarm on the cluster's machines, reached through SSH.
struct Swarm: Sendable {
  /// A machine that is a node of both Swarm and Warren.
  struct Member: Sendable {
    let node: ClusterNode
    let docker: DockerClient
    /// The output of `docker info`.
    let info: DockerObject

    var swarmID: String { info["Swarm"]["NodeID"].text }
  }

  /// Sorted by node.
  let members: [Member]
  let manager: Member

  init(among nodes: [ClusterNode], _ client: WarrenClient, _ options: ClientSettings) async throws {
    let ready = nodes.filter { $0.state == .ready }
    let local = geteuid() == 0 ? ready.first(where: \.runsTasksOnThisMachine) : nil
    let others = ready.filter { $0.id != local?.id }
    let cluster = try await client.call { try await $0.getClusterInfo(.init(), options: options.callOptions) }.clusterID
    let machines = try await ClusterMachines.find(
      others, of: ClusterID(cluster), context: options.sshContext()?.context, optional: Set(others.map(\.id)))
    var found: [Member] = []
    for node in ready.sorted(on: \.id) where node.id == local?.id || machines[node.id] != nil {
      var host = TakeoverHost.local
      if let machine = machines[node.id] { host = try await TakeoverHost(machine.destination) }
      // Without the process, a call would make systemd start Docker and its containers.
      guard try await !host.script("pidof dockerd || true", to: "look for Docker").isEmpty else { continue }
      let info = try await DockerClient(on: host).info()
      guard info["Swarm"]["LocalNodeState"].text == "active" else { continue }
      found.append(Member(node: node, docker: DockerClient(on: host, root: info["DockerRootDir"].text), info: info))
    }
    guard let manager = found.first(where: { $0.info["Swarm"]["ControlAvailable"].flag }) else {
      let unreached = others.filter { machines[$0.id] == nil }.map(\.id.rawValue)
      throw WarrenError(
        .failedPrecondition,
        unreached.isEmpty
          ? "no ready node of this cluster is a manager of a Swarm; nothing was changed; add one with 'warren node add'"
          : "no manager of a Swarm was found; nothing was changed; \(Self.advice(toReach: unreached.abridgedList))")
    }
    members = found
    self.manager = manager
  }

  static func advice(toReach nodes: String) -> String {
    "\(nodes) must run Docker, be ready in Warren, and admit this machine's SSH as root or with sudo, "
      + "as in the context of 'warren cluster create'"
  }

  func member(_ id: NodeID) throws(WarrenError) -> Member {
    if let member = members.first(where: { $0.node.id == id }) { return member }
    throw WarrenError(.failedPrecondition, "Swarm's node \(id) is out of reach; \(Self.advice(toReach: "it"))")
  }

  /// Calls the Engine API. The command line cannot set a service's whole spec, and fills in defaults when it shows one.
  /// https://docs.docker.com/reference/api/engine/version/v1.44/
  @discardableResult
  func call(_ path: String, posting body: String? = nil, to what: String) async throws -> [UInt8] {
    let post = body == nil ? [] : ["--header", "Content-Type: application/json", "--data-binary", "@-"]
    let arguments = [
      "--disable", "--silent", "--show-error", "--noproxy", "*", "--max-time", "60", "--write-out", "%{http_code}",
      "--unix-socket", manager.docker.socket, "http://docker/\(path)",
    ]
    let answer = try await manager.docker.machine.output("curl", arguments + post, input: body, to: what)
    let json = Array(answer.dropLast(3))
    if answer.suffix(3).first == UInt8(ascii: "2") { return json }
    let reason = (try? DockerObject(json: json))?["message"].text ?? "Docker's answer is not JSON"
    throw WarrenError(.failedPrecondition, "cannot \(what); \(reason.clipped(toBytes: 512))")
  }

  func list(_ kind: String) async throws -> [DockerObject] {
    try DockerObject(json: await call(kind, to: "list Swarm's \(kind)")).items
  }

  /// The services, with their tasks on the members. The tasks have no mounts; `state()` adds those.
  func services() async throws -> [SwarmService] {
    let json = try await call("services?status=true", to: "list Swarm's services")
    let tasks = Dictionary(grouping: try await list("tasks")) { $0["ServiceID"].text }
    let nodes = members.indexed(by: \.swarmID).mapValues(\.node.id)
    // `DockerObject` holds numbers as doubles, so it could not write a spec back exactly.
    let specs = (try JSONSerialization.jsonObject(with: Data(json)) as? [[String: Any]] ?? []).map { $0["Spec"] }
    return try zip(DockerObject(json: json).items, specs).map { service, spec in
      try SwarmService(service, spec: SwarmSpec(spec), tasks: tasks[service["ID"].text] ?? [], nodes: nodes)
    }.sorted(on: \.name)
  }

  func state() async throws -> SwarmState {
    var state = SwarmState(swarm: self, services: try await services())
    state.nodes = try await list("nodes")
    state.networks = try await list("networks").indexed { $0["Id"].text }
    for member in members {
      state.containers[member.node.id] = try await member.docker.containers()
      state.volumes[member.node.id] = try await member.docker.volumes()
      let script =
        #"for data in "$1"/volumes/*/_data; do [ -z "$(ls -A "$data" 2>&- | head -1)" ] || echo "$data"; done"#
      let filled = try await member.docker.machine.script(script, [member.docker.root], to: "read Docker's volumes")
      state.filledDirectories[member.node.id] = Set(filled)
    }
    let containers = state.containers.values.joined().indexed(by: \.id)
    for index in state.services.indices { state.services[index].describeTasks(by: containers) }
    return state
  }
}

/// A snapshot of a Swarm, and of Docker on each of its members.
struct SwarmState: Sendable {
  let swarm: Swarm
  var services: [SwarmService]
  var nodes: [DockerObject] = []
  /// Docker's networks, by id.
  var networks: [String: DockerObject] = [:]
  var containers: [NodeID: [DockerContainer]] = [:]
  var volumes: [NodeID: [DockerVolume]] = [:]
  /// The directories of the volumes that are not empty.
  var filledDirectories: [NodeID: Set<String>] = [:]

  func service(_ name: String) -> SwarmService? { services.first { $0.name == name } }

  func volume(_ name: String?, on node: NodeID) -> DockerVolume? { volumes[node]?.first { $0.name == name } }

  /// The nodes that have files of their own in a volume of this name.
  func nodes(withDataIn name: String) -> [NodeID] {
    volumes.keys.sorted().filter { node in
      guard let volume = volume(name, on: node), volume.options?.isEmpty != false else { return false }
      return volume.driver != "local" || filledDirectories[node]?.contains(volume.mountpoint) == true
    }
  }

  /// The names of the service's networks, without Docker's built-in ones.
  func networks(of service: SwarmService) -> [String] {
    service.spec["TaskTemplate"]["Networks"].items.compactMap { networks[$0["Target"].text]?["Name"].text }
      .filter { !["host", "bridge"].contains($0) }
  }

  /// The networks and volumes that the service could no longer share with a service that stays in Swarm.
  func resources(of service: SwarmService) -> Set<String> {
    let volumes = service.container["Mounts"].items.filter {
      $0["Type"].text == "volume" && !$0["Source"].text.isEmpty
        && $0["VolumeOptions"]["DriverConfig"]["Options"].entries.isEmpty
    }
    return Set(networks(of: service).map { "network \($0)" } + volumes.map { "volume \($0["Source"].text)" })
  }
}
