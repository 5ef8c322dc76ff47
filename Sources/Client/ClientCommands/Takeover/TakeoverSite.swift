import ClusterModel
import CommandKit
import Foundation
import Manifests
import ProgramSupport
import WarrenAPI
import WarrenProto

/// The two sides of a takeover: Docker and Warren's node, both on this machine.
struct TakeoverSite: Sendable {
  let project: String
  let docker: DockerClient
  let node: ClusterNode
  let nodes: [ClusterNode]
  let client: WarrenClient
  let options: GlobalOptions

  var file: TakeoverFile { TakeoverFile(of: project, on: node) }
  /// For image archives. The node's disk has been checked for room, and /tmp may be in memory.
  var scratch: String { "\(file.directory)/scratch" }

  /// - Throws: `failedPrecondition` naming what this machine lacks.
  init(for project: String, _ client: WarrenClient, _ options: GlobalOptions) async throws {
    func refusal(_ text: String) -> WarrenError { WarrenError(.failedPrecondition, "--from-docker \(text)") }
    guard geteuid() == 0 else { throw refusal("reads Docker's volumes, which only root can; run it with sudo") }
    nodes = try await client.clusterNodes(options.callOptions)
    guard let node = nodes.readyWorkers.first(where: \.runsTasksOnThisMachine), !node.description.dataDirectory.isEmpty
    else { throw refusal("needs a ready node of this version on this machine; see 'warren node list'") }
    guard let socket = DockerInstallation.all().compactMap(\.socket).first else {
      throw refusal("needs Docker's daemon, and none runs as root on this machine; start it")
    }
    if let missing = ["docker", "rsync"].first(where: { !LocalProgram.isInstalled($0) }) {
      throw refusal("needs the program \(missing); install it")
    }
    self.project = project
    self.node = node
    self.client = client
    self.options = options
    docker = DockerClient(socket: socket)
  }

  func isDeployed() async throws -> Bool {
    try await client.allServices(options.callOptions).contains { $0.stack == project }
  }

  /// Those that the record's run has made, unless a service has used them since without it.
  func copies(of record: TakeoverRecord?, among volumes: [Warren_V1_Volume]) -> [Warren_V1_Volume] {
    guard let record else { return [] }
    return volumes.filter { record.volumes.contains($0.name) && (record.hasDeployed || $0.lastUsers.isEmpty) }
  }

  func survey(_ documents: DocumentSet) async throws -> DockerProject {
    DockerProject(
      name: project, documents: documents, allContainers: try await docker.containers(),
      allVolumes: try await docker.volumes())
  }

  /// Reads and measures all that is to be carried over.
  func plan(_ documents: DocumentSet, after record: TakeoverRecord?) async throws -> TakeoverPlan {
    let found = try await survey(documents)
    let all = try await client.volumesIfAny(options.callOptions)
    let made = copies(of: record, among: all)
    var plan = TakeoverPlan(found, own: all.filter { !made.contains($0) })
    if try await docker.shiftsOwners() {
      plan.obstacles.append(
        "Docker shifts the owners of files (userns-remap, or rootless); move the volumes with 'warren volume import'")
    }
    for container in found.containers where found.service(of: container) != nil {
      plan.noteFiles(try await docker.changedPaths(of: container), of: container)
    }
    try await measureImages(&plan)
    var present: Int64 = 0
    for (index, volume) in plan.volumes.enumerated() {
      guard let source = volume.source else { continue }
      plan.volumes[index].bytes = try await VolumeSync.bytes(in: source)
      guard let copy = made.first(where: { $0.name == volume.record.name && $0.hasData_p }) else { continue }
      present += try await VolumeSync.bytes(in: directory(of: copy))
    }
    // An image is on the disk three times meanwhile: as an archive, as content, and unpacked.
    let imageBytes = plan.images.map(\.bytes)
    checkRoom(
      for: plan.volumes.map(\.bytes).reduce(0, +) - present + 2 * imageBytes.reduce(0, +) + (imageBytes.max() ?? 0),
      &plan)
    return plan
  }

  func directory(of volume: Warren_V1_Volume) throws -> String {
    guard volume.nodeID == node.id.rawValue, let path = node.description.mountpoint(ofData: volume.dataID),
      access(path, F_OK) == 0
    else {
      throw WarrenError(.failedPrecondition, "volume \(volume.name) is not on this machine; delete it, and try again")
    }
    return path
  }

  private func measureImages(_ plan: inout TakeoverPlan) async throws {
    var images: [TakeoverPlan.Image] = []
    for var image in plan.images {
      guard let found = try await docker.image(image.source) else {
        let way = image.build == nil ? "pulled" : "built"
        if image.source.hasPrefix("sha256:") {
          plan.obstacles.append("Docker no longer has the image that runs as \(image.name); run 'docker compose up -d'")
        } else {
          plan.warnings.append("Docker has no image \(image.name), so it is \(way)")
        }
        continue
      }
      image.source = found.id
      image.bytes = try await docker.unpackedBytes(of: found)
      images.append(image)
    }
    plan.images = images
  }

  private func checkRoom(for bytes: Int64, _ plan: inout TakeoverPlan) {
    let directory = "\(node.description.dataDirectory)/volumes"
    var disk = statvfs()
    guard statvfs(directory, &disk) == 0 || statvfs(node.description.dataDirectory, &disk) == 0 else { return }
    let free = Int64(disk.f_bavail) * Int64(disk.f_frsize)
    // Docker's containers go on writing, often to the same disk.
    let needed = bytes + bytes / 10
    if needed <= free { return }
    plan.obstacles.append(
      "the copies need \(ByteCount.text(needed)), and \(directory) has \(ByteCount.text(free)) free; make room there")
  }
}
