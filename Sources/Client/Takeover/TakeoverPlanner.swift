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
  /// The disk space that the earlier plans of this run need.
  private var reservedBytes: Int64 = 0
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
    // If an earlier run reached the deploy, it has already copied all volumes and images, so nothing is left to
    // measure.
    if record?.hasDeployed == true { return plan }
    try await checkAddresses(&plan)
    try await askLeader(about: &plan, after: record ?? TakeoverRecord(stacks: plan.stacks))
    for (index, volume) in plan.volumes.enumerated() {
      guard let source = volume.source else { continue }
      plan.volumes[index].bytes = try await flag.run { try await VolumeSync.bytes(in: source) }
      reservedBytes += plan.volumes[index].bytes
      guard let copy = made.first(where: { $0.name == volume.record.name && $0.hasData_p }) else { continue }
      reservedBytes -= try await VolumeSync.bytes(in: site.directory(of: copy))
    }
    // While an image is copied, it is on disk three times: as an archive, as stored layers, and unpacked.
    let imageBytes = projects.flatMap(\.images).distinct(by: \.source).map(\.bytes)
    reservedBytes += 2 * imageBytes.reduce(0, +)
    checkSpace(for: reservedBytes + (imageBytes.max() ?? 0), &plan.findings)
    return plan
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

  private func checkSpace(for bytes: Int64, _ findings: inout TakeoverFindings) {
    let dataDirectory = site.node.description.dataDirectory
    let directory = "\(dataDirectory)/volumes"
    var disk = statvfs()
    guard statvfs(directory, &disk) == 0 || statvfs(dataDirectory, &disk) == 0 else { return }
    let free = Int64(disk.f_bavail) * Int64(disk.f_frsize)
    // Add a tenth, because Docker's containers go on writing, often to the same disk.
    let needed = bytes + bytes / 10
    if needed <= free { return }
    findings.obstacles.append(
      "the copies need \(ByteCount.text(needed)), and \(directory) has \(ByteCount.text(free)) free; make room there")
  }
}
