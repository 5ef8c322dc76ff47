import ClusterModel
import Manifests
import ProgramSupport
import WarrenProto

/// The problems that planning a takeover has found.
struct TakeoverFindings {
  /// Problems that would lose data or let it diverge. Any of them stops the takeover.
  var obstacles: [String] = []
  /// The differences between what Warren would run and what Docker runs. The user may accept them.
  var differences: [String] = []
  /// The settings that contain IP addresses of Docker's networks. The user may accept them.
  var addresses: [String] = []
  var warnings: [String] = []

  mutating func add(_ other: TakeoverFindings) {
    obstacles += other.obstacles
    differences += other.differences
    addresses += other.addresses
    warnings += other.warnings
  }
}

/// The plans of the stacks that move together, with the volumes and networks that they share. Planning changes nothing.
struct TakeoverPlan {
  /// The stacks' plans, in the order in which they are deployed.
  var projects: [ProjectPlan]
  var volumes: [ProjectPlan.Volume] = []
  /// The networks that a stack joins but does not create. They must exist in Warren before any deploy.
  private(set) var networks: [Warren_V1_CreateNetworkRequest] = []
  var findings = TakeoverFindings()
  /// The plan's line about how the containers' addresses change.
  var addressLine: String?
  let server: DockerServer
  /// Nil unless the stacks come from Swarm. `server` then has only their networks.
  var swarm: SwarmPlan?

  var containers: [TakeoverRecord.Container] { projects.flatMap(\.containers) }
  var stacks: [String] { projects.map(\.project.name) }

  private var paths: [String] {
    Set(projects.flatMap(\.project.documents.services).flatMap(\.spec.task.writtenPaths)).sorted()
  }

  /// - Parameter own: Warren's existing volumes, excluding those that an interrupted takeover created.
  init(_ projects: [ProjectPlan], in server: DockerServer, own: [Warren_V1_Volume]) {
    // Deploy stacks that publish ports last: a reverse proxy may refuse to start until its backends' names resolve.
    self.projects = projects.sorted { $0.publishedPorts < $1.publishedPorts }
    self.server = server
    for project in projects { findings.add(project.findings) }
    // If stacks share a named volume, prefer the stack that declares it, because only that entry has the labels.
    let all = projects.flatMap(\.volumes).sorted { $0.record.labels.count > $1.record.labels.count }
    for volume in all { add(volume, own: own) }
    let externals = projects.flatMap(\.project.documents.externals).filter { $0.kind == .network }
    for name in Set(externals.map(\.name)).sorted() { addNetwork(name) }
    for container in server.containers where container.isActive {
      checkAccess(of: container)
      noteUseOfDockerDirectory(by: container)
    }
  }

  private mutating func add(_ volume: ProjectPlan.Volume, own: [Warren_V1_Volume]) {
    if let first = volumes.first(where: { $0.dockerName == volume.dockerName && $0.node == volume.node }) {
      guard first.record.name != volume.record.name else { return }
      return findings.obstacles.append(
        "\(first.title) and \(volume.title) are one anonymous volume; use a named volume for both")
    }
    let owner = volume.record.owner
    let taken = own.first {
      $0.name.lowercased() == volume.record.name.lowercased()
        || $0.isAnonymous(of: owner.serviceName, at: owner.target) && $0.hasOwner && $0.owner.slot == owner.slot
          && (owner.slot > 0 || volume.node?.rawValue ?? $0.nodeID == $0.nodeID)
    }
    guard let taken else { return volumes.append(volume) }
    if volume.source == nil { return }
    if volume.node != nil {
      findings.obstacles.append(
        "Warren has \(taken.name) already, so \(volume.title) cannot be copied; "
          + "run 'warren volume delete \(taken.name)'"
      )
    } else if taken.services.isEmpty {
      findings.obstacles.append(
        "Warren has \(volume.title) already; to keep that data, stop Docker's containers and run "
          + "'warren compose up -d --ignore-docker'; to take Docker's, run 'warren volume delete \(taken.name)'")
    } else {
      findings.differences.append(
        "Warren has \(volume.title) already, and \(taken.services.joined(separator: ", ")) uses it; "
          + "that data would be used, and Docker's left behind")
    }
  }

  private mutating func addNetwork(_ name: String) {
    let found = server.networks[name] ?? DockerObject()
    let driver = found["Driver"].text
    if !["", "bridge", "overlay"].contains(driver) {
      findings.differences.append("network \(name) has the driver \(driver), and would be an ordinary one in Warren")
    }
    if found["EnableIPv6"].flag {
      findings.warnings.append("network \(name) has IPv6, but its containers get only IPv4 addresses in Warren")
    }
    var request = Warren_V1_CreateNetworkRequest()
    request.name = name
    request.internal = found["Internal"].flag
    request.labels = projects.flatMap(\.project.documents.networks).first { $0.name == name }?.labels ?? [:]
    let address = server.hostAddress(of: [name])
    if !address.isEmpty { request.labels[ClusterNetwork.hostAddressLabel] = address }
    networks.append(request)
  }

  /// Reports mounts through which a Docker container would still use the old data after the takeover.
  private mutating func checkAccess(of container: DockerContainer) {
    let name = container.name
    let isMoving = containers.contains { $0.id == container.id }
    let copied = volumes.filter { $0.source != nil }
    for mount in container.mounts {
      if mount.type == "bind", let path = mount.source?.realPath {
        if let volume = copied.first(where: { path.isWithin($0.source?.realPath ?? "") }), mount.isWritable {
          findings.obstacles.append("\(name) writes to \(volume.title) by its path; mount the volume by its name")
        } else if !copied.isEmpty, path.overlaps(path: "\(server.root)/volumes".realPath) {
          findings.warnings.append(
            "\(name) reads Docker's volumes through \(path), and will see their data as of the switch; "
              + "if it makes backups, replace it with 'warren backup add'")
        } else if !isMoving, mount.isWritable, paths.contains(where: { $0.realPath == path }) {
          findings.warnings.append("\(name) stays on Docker, and keeps writing to \(path)")
        }
      } else if !isMoving, let volume = volumes.first(where: { $0.dockerName == mount.volume }) {
        if volume.source == nil {
          findings.warnings.append("\(name) stays on Docker, and keeps using \(volume.title)")
        } else {
          findings.obstacles.append(
            "\(name) uses \(volume.title) too; take it over as well, or " + DockerClient.adviceToStop(name))
        }
      }
    }
  }

  private mutating func noteUseOfDockerDirectory(by container: DockerContainer) {
    let root = server.root.realPath
    for mount in container.mounts where mount.type == "bind" {
      guard let path = mount.source?.realPath else { continue }
      if path.overlaps(path: "\(root)/containers") {
        findings.warnings.append(
          "\(container.name) sees Docker's containers through \(path), and their log files get no more lines after "
            + "the switch; to collect logs or statistics, mount docker.sock and set 'x-warren: {docker_logs: true}'")
      } else if mount.isWritable, path.isWithin(root), containers.contains(where: { $0.id == container.id }) {
        findings.warnings.append("\(container.name) goes on writing to \(path); move that before you remove \(root)")
      }
    }
  }

  /// The plan's steps, as they are shown to the user.
  var lines: [String] {
    let files = projects.compactMap { $0.source.newFileLine(in: server) }
    let images = projects.flatMap(\.images).distinct { "\($0.name) \($0.source)" }
      .map { "take the image \($0.name) (\(ByteCount.text($0.bytes)))" }
    let data = volumes.map {
      $0.source == nil ? "use \($0.title) where it is" : "copy \($0.title) (\(ByteCount.text($0.bytes)))"
    }
    let names = containers.map(\.name).joined(separator: ", ")
    let stop = containers.isEmpty ? [] : ["stop Docker's \(names), and set the restart policy to 'no'"]
    let inPlace = paths.map { "use \($0) where it is\(swarm?.place(of: $0) ?? "")" }
    let steps = [
      files, images, swarm?.preparationLines ?? [], data, inPlace, networks.map { "use or create network \($0.name)" },
      swarm?.stopLines ?? stop, projects.flatMap(\.deployLines), swarm?.portLines ?? [],
      [addressLine].compactMap(\.self),
    ]
    return steps.flatMap(\.self)
  }
}

extension ProjectPlan {
  fileprivate var publishedPorts: Int { project.documents.services.flatMap(\.spec.task.ports).count }

  fileprivate var deployLines: [String] {
    let files = project.documents.sourceFiles.composeFiles.joined(separator: ", ")
    return ["deploy stack \(project.name) from \(files)"]
      + stoppedServices.sorted().map { "leave \($0) stopped, as it is on Docker" }
      + failingServices.sorted(on: \.key).map { "start \($0.key), but not wait for it: it is \($0.value) on Docker" }
  }
}
