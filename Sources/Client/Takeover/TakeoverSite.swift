package import ClientKit
import ClusterModel
import Foundation
import ProgramSupport
package import WarrenAPI
import WarrenProto

/// The two sides of a takeover: Docker and Warren's node, both on this machine.
package struct TakeoverSite: Sendable {
  let docker: DockerClient
  let node: ClusterNode
  let nodes: [ClusterNode]
  package let client: WarrenClient
  let options: ClientSettings

  package var records: TakeoverRecords { TakeoverRecords(on: node) }
  /// The directory for image archives. It is on the node's disk, whose free space is checked. /tmp may be a tmpfs.
  var scratch: String { "\(records.directory)/scratch" }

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
    self.client = client
    self.options = options
  }

  /// Runs `body` while holding the machine's takeover lock. Ctrl-C only sets the `InterruptFlag`, and SIGHUP is
  /// ignored, because dying midway could leave the containers stopped in both Docker and Warren.
  package func exclusively<Value>(_ body: (InterruptFlag) async throws -> Value) async throws -> Value {
    let lock = try records.lock()
    defer { try? lock.close() }
    try? FileManager.default.removeItem(atPath: scratch)
    try FileManager.default.createDirectory(atPath: scratch, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(atPath: scratch) }
    signal(SIGHUP, SIG_IGN)
    return try await InterruptFlag.trapping(body)
  }

  func services(of stacks: [String]) async throws -> [Warren_V1_Service] {
    try await client.allServices(options.callOptions).filter { $0.stack.map(stacks.contains) == true }
  }

  func volumes() async throws -> [Warren_V1_Volume] { try await client.volumesIfAny(options.callOptions) }

  func directory(of volume: Warren_V1_Volume) throws -> String {
    guard volume.nodeID == node.id.rawValue, let path = node.description.mountpoint(ofData: volume.dataID),
      path.isExistingPath
    else {
      throw WarrenError(
        .failedPrecondition,
        "volume \(volume.name) is not on this machine; bring it here with "
          + "'warren volume move \(volume.name) --to \(node.id)', or delete it")
    }
    return path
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
    try await docker.containers().filter(\.hasEverStarted).filter { container in
      guard let known = record.containers.first(where: { $0.id == container.id }) else {
        return record.stacks.contains(container.stack) && container.isActive
      }
      return container.isActive || known.startedAt != container.startedAt
    }.map(\.name)
  }
}

extension TakeoverRecord {
  /// Returns the volumes that this takeover created. Before its deploy, omits any that another service has used.
  func copies(among all: [Warren_V1_Volume]) -> [Warren_V1_Volume] {
    all.filter { volumes.contains($0.name) && (hasDeployed || $0.lastUsers.isEmpty) }
  }
}
