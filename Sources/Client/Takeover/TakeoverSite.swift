package import ClientKit
import ClusterModel
import Foundation
import ProgramSupport
package import WarrenAPI
import WarrenProto

/// The two sides of a takeover: Docker and Warren's node on this machine, or a Swarm and the nodes on its machines.
package struct TakeoverSite: Sendable {
  /// The node that keeps the records, and the Docker on its machine.
  let node: ClusterNode
  let docker: DockerClient
  let swarm: Swarm?
  let nodes: [ClusterNode]
  package let client: WarrenClient
  let options: ClientSettings

  var records: TakeoverRecords { TakeoverRecords(on: node, docker.machine) }
  /// The directory for image archives. It is on the node's disk, whose free space is checked. /tmp may be a tmpfs.
  var scratch: String { scratch(on: node) }

  private func scratch(on node: ClusterNode) -> String { "\(TakeoverRecords(on: node).directory)/scratch" }

  /// - Throws: `failedPrecondition` naming what this machine lacks.
  package init(_ client: WarrenClient, _ options: ClientSettings) async throws {
    func refusal(_ text: String) -> WarrenError { WarrenError(.failedPrecondition, "a takeover \(text)") }
    guard geteuid() == 0 else { throw refusal("reads Docker's volumes, which only root can; run it with sudo") }
    nodes = try await client.clusterNodes(options.callOptions)
    guard let node = nodes.readyWorkers.first(where: \.runsTasksOnThisMachine), !node.description.dataDirectory.isEmpty
    else { throw refusal("needs a ready node of this version on this machine; see 'warren node list'") }
    guard let docker = DockerInstallation.all().compactMap(DockerClient.init).first else {
      throw refusal("needs Docker's daemon, and none runs as root on this machine; start it, or install Docker again")
    }
    if let missing = ["docker", "rsync"].first(where: { !LocalProgram.isInstalled($0) }) {
      throw refusal("needs the program \(missing); install it")
    }
    self.docker = docker
    self.node = node
    swarm = nil
    self.client = client
    self.options = options
  }

  /// Finds the Swarm that runs on the cluster's machines. Its records stay on the node that has the first of them.
  package init(swarmOf client: WarrenClient, _ options: ClientSettings) async throws {
    nodes = try await client.clusterNodes(options.callOptions)
    let swarm = try await Swarm(among: nodes, client, options)
    var home = swarm.manager
    for member in swarm.members where member.node.id != home.node.id {
      let records = try await TakeoverRecords(on: member.node, member.docker.machine).all()
      if records.contains(where: { $0.swarm != nil }) { home = member }
    }
    node = home.node
    docker = home.docker
    self.swarm = swarm
    self.client = client
    self.options = options
  }

  /// Finds the site at which the named takeovers can be undone: this machine, unless only Swarm's nodes can know them.
  package init(undoing names: [String]?, _ client: WarrenClient, _ options: ClientSettings) async throws {
    let nodes = try await client.clusterNodes(options.callOptions)
    let local = nodes.first(where: \.runsTasksOnThisMachine)
    var isOfSwarm = try await options.sshContext() != nil
    if let local, geteuid() == 0 {
      let own = try await TakeoverRecords(on: local).all().filter { $0.swarm == nil }
      let isOwn = own.contains { names?.contains(where: $0.isNamed) ?? true }
      isOfSwarm = !isOwn && DockerInstallation.all().contains(where: \.isInSwarm)
    }
    self = try await isOfSwarm ? Self(swarmOf: client, options) : Self(client, options)
  }

  /// - Parameter names: the names of stacks or containers; nil for all records.
  /// - Throws: `notFound` for a name that no record has.
  package func records(matching names: [String]?) async throws -> [TakeoverRecord] {
    let all = try await records.all().filter { ($0.swarm == nil) == (swarm == nil) }
    let owner = swarm.map { "the Swarm on \($0.members.map(\.node.id.rawValue).abridgedList)" } ?? "this machine"
    guard let names else {
      if all.isEmpty { throw WarrenError(.notFound, "\(owner) has no takeover to undo") }
      return all
    }
    return try names.map { name in
      if let found = all.first(where: { $0.isNamed(name) }) { return found }
      let known = all.isEmpty ? "it has none" : "it has one of \(all.map(\.title).joined(separator: ", "))"
      throw WarrenError(.notFound, "\(owner) has no record of a takeover of \(name.quoted); \(known)")
    }.distinct(by: \.name)
  }

  /// - Parameter id: nil for `node`.
  func member(on id: NodeID?) throws -> (node: ClusterNode, docker: DockerClient) {
    guard let id, let member = try swarm?.member(id) else { return (node, docker) }
    return (member.node, member.docker)
  }

  /// Runs `body` while holding the machine's takeover lock. Ctrl-C only sets the `InterruptFlag`, and SIGHUP is
  /// ignored, because dying midway could leave the containers stopped in both Docker and Warren.
  package func exclusively<Value: Sendable>(_ body: (InterruptFlag) async throws -> Value) async throws -> Value {
    try await records.locked {
      signal(SIGHUP, SIG_IGN)
      guard swarm == nil else { return try await InterruptFlag.trapping(body) }
      try? FileManager.default.removeItem(atPath: scratch)
      try FileManager.default.createDirectory(atPath: scratch, withIntermediateDirectories: true)
      defer { try? FileManager.default.removeItem(atPath: scratch) }
      return try await InterruptFlag.trapping(body)
    }
  }

  func services(of stacks: [String]) async throws -> [Warren_V1_Service] {
    try await client.allServices(options.callOptions).filter { $0.stack.map(stacks.contains) == true }
  }

  func volumes() async throws -> [Warren_V1_Volume] { try await client.allVolumes(options.callOptions).volumes }

  /// - Parameter id: the node that has Docker's volume; nil for `node`.
  func directory(of volume: Warren_V1_Volume, on id: NodeID?) throws -> String {
    let (node, docker) = try member(on: id)
    guard volume.nodeID == node.id.rawValue, let path = node.description.mountpoint(ofData: volume.dataID),
      docker.machine.destination != nil || path.isExistingPath
    else {
      let place = swarm == nil ? "this machine; bring it here" : "node \(node.id), as Swarm's is; bring it there"
      throw WarrenError(
        .failedPrecondition,
        "volume \(volume.name) is not on \(place) with "
          + "'warren volume move \(volume.name) --to \(node.id)', or delete it"
      )
    }
    return path
  }

  func sync(_ title: String, from source: String, to destination: String, on id: NodeID?) throws -> VolumeSync {
    let (node, docker) = try member(on: id)
    return VolumeSync(
      host: docker.machine, scratch: scratch(on: node), source: source, destination: destination, title: title)
  }

  /// The record's containers that Docker still has, in the order in which they start.
  func presentContainers(of record: TakeoverRecord) async throws -> [[TakeoverRecord.Container]] {
    if record.containers.isEmpty { return [] }
    let ids = Set(try await docker.containers().map(\.id))
    return record.containersByRank.map { $0.filter { ids.contains($0.id) } }.filter { !$0.isEmpty }
  }

  /// Stops Docker's containers, after turning off their restart policies so that no reboot starts them. Each
  /// container's last start time is saved in the record, so that a later start can be detected.
  func stopDocker(_ record: inout TakeoverRecord) async throws {
    if let swarm { return try await SwarmControl(swarm: swarm, records: records).stop(&record) }
    let present = try await presentContainers(of: record)
    if present.isEmpty { return }
    try await docker.run(
      ["update", "--restart=no"] + present.joined().map(\.id), to: "change Docker's restart policies")
    // Stop in reverse order, because an application may write to its database as it stops.
    for group in present.reversed() { try await docker.run(["stop"] + group.map(\.id), to: "stop Docker's containers") }
    for stopped in try await docker.containers() {
      guard let index = record.containers.firstIndex(where: { $0.id == stopped.id }) else { continue }
      record.containers[index].startedAt = stopped.startedAt
    }
  }

  /// The names of the stacks' containers that have run since the takeover stopped them, or are new.
  func restartedContainers(since record: TakeoverRecord) async throws -> [String] {
    if let swarm { return try await SwarmControl(swarm: swarm, records: records).restartedServices(since: record) }
    return try await docker.containers().filter(\.hasEverStarted).filter { container in
      guard let known = record.containers.first(where: { $0.id == container.id }) else {
        return record.stacks.contains(container.stack) && container.isActive
      }
      return container.isActive || known.startedAt != container.startedAt
    }.map(\.name)
  }
}

extension TakeoverRecord {
  fileprivate func isNamed(_ name: String) -> Bool { (stacks + containers.map(\.name)).contains(name) }

  /// Returns the volumes that this takeover created. Before its deploy, omits any that another service has used.
  func copies(among all: [Warren_V1_Volume]) -> [Warren_V1_Volume] {
    all.filter { volumes.contains($0.name) && (hasDeployed || $0.lastUsers.isEmpty) }
  }
}
