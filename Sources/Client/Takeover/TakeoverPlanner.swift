import ClusterModel
import Deploying
import Foundation
import ProgramSupport
import WarrenAPI
import WarrenProto

/// Reads and measures all that a takeover is to carry over.
struct TakeoverPlanner {
  private let site: TakeoverSite
  private let flag: InterruptFlag
  /// The disk space that the earlier plans of this run need, by the node of their volumes.
  private var reservedBytes: [NodeID?: Int64] = [:]
  /// The services in this run's earlier plans that reserve memory or CPUs.
  private var reserving: [ServiceSpec] = []

  init(_ site: TakeoverSite, flag: InterruptFlag) {
    self.site = site
    self.flag = flag
  }

  /// - Parameter record: the record of an earlier run that this one resumes, if any.
  mutating func plan(
    _ sources: [ProjectSource], in server: DockerServer, after record: TakeoverRecord?
  ) async throws -> TakeoverPlan {
    var server = server
    var projects: [ProjectPlan] = []
    for source in sources {
      try await readSecrets(of: source, into: &server)
      var project = try ProjectPlan(source, in: server)
      for container in project.project.containers where project.project.service(of: container) != nil {
        project.noteFiles(try await site.docker.changedPaths(of: container), of: container)
      }
      try await measureImages(&project)
      projects.append(project)
    }
    let all = try await site.volumes()
    let made = record?.copies(among: all) ?? []
    var plan = TakeoverPlan(projects, in: server, own: all.filter { !made.contains($0) })
    if server.shiftsOwners {
      plan.findings.obstacles.append(
        "Docker shifts the owners of files (userns-remap, or rootless); move the volumes with 'warren volume import'")
    }
    try await examine(&plan, after: record, made: made)
    return plan
  }

  /// Plans the move of stacks from Swarm.
  /// - Parameter record: the record of this run, or of an earlier run that it resumes.
  mutating func plan(_ sources: [ProjectSource], in state: SwarmState, after record: TakeoverRecord) async throws
    -> TakeoverPlan
  {
    let all = try await site.volumes()
    let made = record.copies(among: all)
    var planner = SwarmPlanner(state, at: site, own: all.filter { !made.contains($0) })
    planner.copiedSecrets = record.swarm?.secrets.map(\.name) ?? []
    var plan = try await planner.plan(sources)
    // A cluster cannot judge a deploy whose data the plan has not found.
    if plan.findings.obstacles.isEmpty { try await examine(&plan, after: record, made: made) }
    return plan
  }

  /// Checks the addresses, the placement and the disks.
  /// - Parameter made: the volumes that an earlier run has created.
  private mutating func examine(
    _ plan: inout TakeoverPlan, after record: TakeoverRecord?, made: [Warren_V1_Volume]
  ) async throws {
    // If an earlier run reached the deploy, it has already copied all volumes and images, so nothing is left to
    // measure.
    if record?.hasDeployed == true { return }
    try await checkAddresses(&plan)
    try await askLeader(about: &plan, after: record ?? TakeoverRecord(stacks: plan.stacks))
    for (index, volume) in plan.volumes.enumerated() {
      guard let source = volume.source else { continue }
      let (node, docker) = try site.member(on: volume.node)
      plan.volumes[index].bytes = try await flag.run { try await VolumeSync.bytes(in: source, on: docker.machine) }
      reservedBytes[volume.node, default: 0] += plan.volumes[index].bytes
      let copy = made.first { $0.name == volume.record.name && $0.hasData_p && $0.nodeID == node.id.rawValue }
      guard let directory = try copy.map({ try site.directory(of: $0, on: volume.node) }) else { continue }
      reservedBytes[volume.node, default: 0] -= try await VolumeSync.bytes(in: directory, on: docker.machine)
    }
    // While an image is copied, it is on disk three times: as an archive, as stored layers, and unpacked.
    let imageBytes = plan.projects.flatMap(\.images).distinct(by: \.source).map(\.bytes)
    reservedBytes[nil, default: 0] += 2 * imageBytes.reduce(0, +)
    for (node, bytes) in reservedBytes.sorted(on: { $0.key ?? "" }) {
      try await checkSpace(for: bytes + (imageBytes.max() ?? 0), on: node, &plan.findings)
    }
  }

  private func checkAddresses(_ plan: inout TakeoverPlan) async throws {
    let networks = try await site.client.allNetworks(site.options.callOptions)
    guard let range = try? IPv4Subnet(networks.first?.range ?? "") else { return }
    let change = AddressChange(of: plan.projects.map(\.project), in: plan.server, to: range)
    plan.addressLine = change.line
    for project in plan.projects.map(\.project) {
      for service in project.documents.services {
        try flag.check()
        plan.findings.addresses += change.findings(in: SettingText.all(of: service, in: project), of: service.spec)
      }
    }
  }

  private mutating func askLeader(about plan: inout TakeoverPlan, after record: TakeoverRecord) async throws {
    let preview = DeployPreview(
      plan: plan, node: site.node.id, deployment: try await Deployment(site.client, site.options))
    var found = try await preview.findings(after: record)
    let own = preview.reservingServices
    // Stacks that each fit alone may not fit together.
    if found.obstacles.isEmpty, !own.isEmpty {
      reserving += own
      found.obstacles = try await preview.obstacles(toPlacing: reserving)
    }
    plan.findings.add(found)
  }

  /// Reads secrets and configs from inside the containers, because Compose bind-mounts only some and copies the rest.
  private func readSecrets(of source: ProjectSource, into server: inout DockerServer) async throws {
    for spec in source.request.documents.services.map(\.spec) {
      for container in server.containers(of: source.stack) where container.serviceName == spec.name {
        for path in spec.task.container.secretReferences.map(\.reference.target) {
          let data = try await site.docker.file(path, of: container, scratch: site.scratch)
          server.files[container.id, default: [:]][path] = data
        }
      }
    }
  }

  private func measureImages(_ plan: inout ProjectPlan) async throws {
    var images: [ProjectPlan.Image] = []
    for var image in plan.images {
      guard let found = try await site.docker.image(image.source) else {
        if image.source.hasPrefix("sha256:") {
          plan.findings.obstacles.append(
            "Docker no longer has the image that runs as \(image.name); run '\(DockerClient.composeCommand) up -d'")
        } else {
          let way = image.build == nil ? "pulled" : "built"
          plan.findings.warnings.append("Docker has no image \(image.name), so it is \(way)")
        }
        continue
      }
      image.source = found["Id"].text
      image.digests = [image.source] + found["RepoDigests"].texts.map { String($0.drop { $0 != "@" }.dropFirst()) }
      image.bytes = try await site.docker.unpackedBytes(of: found)
      images.append(image)
    }
    plan.images = images
  }

  private func checkSpace(for bytes: Int64, on id: NodeID?, _ findings: inout TakeoverFindings) async throws {
    let (node, docker) = try site.member(on: id)
    let dataDirectory = node.description.dataDirectory
    guard let free = try await docker.machine.freeBytes(in: ["\(dataDirectory)/volumes", dataDirectory]) else { return }
    let directory = "\(dataDirectory)/volumes\(id.map { " on \($0)" } ?? "")"
    // Add a tenth, because Docker's containers go on writing, often to the same disk.
    let needed = bytes + bytes / 10
    if needed <= free { return }
    findings.obstacles.append(
      "the copies need \(ByteCount.text(needed)), and \(directory) has \(ByteCount.text(free)) free; make room there")
  }
}
