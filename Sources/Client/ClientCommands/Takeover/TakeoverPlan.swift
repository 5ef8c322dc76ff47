import ClusterModel
import Glibc
import Manifests
import OCI
import ProgramSupport
import WarrenProto

/// What a takeover carries over from Docker, and what it cannot. It changes nothing.
struct TakeoverPlan {
  struct Volume: Sendable {
    /// Warren's record of it.
    var record: Warren_V1_CreateVolumeRequest
    /// Docker's directory; nil for a volume with options, which is used where it is.
    let source: String?
    /// For people.
    let title: String
    let dockerName: String
    var bytes: Int64 = 0
  }

  struct Image: Sendable {
    /// An id; or a tag, if no container runs it.
    var source: String
    /// The name in the file.
    let name: String
    /// Of the service that builds it.
    let build: (service: String, repository: String)?
    var bytes: Int64 = 0
  }

  var volumes: [Volume] = []
  var images: [Image] = []
  private(set) var containers: [TakeoverRecord.Container] = []
  private(set) var paths: [String] = []
  /// External ones, which Warren has to have before the deploy.
  private(set) var networks: [String] = []
  /// Data would be lost or diverge, so nothing is changed.
  var obstacles: [String] = []
  /// The files say something else than what Docker runs. The user may accept that.
  private(set) var differences: [String] = []
  var warnings: [String] = []
  let project: DockerProject

  private var documents: DocumentSet { project.documents }
  private var others: [DockerContainer] {
    project.allContainers.filter { other in other.isActive && !containers.contains { $0.id == other.id } }
  }

  /// - Parameter own: Warren's volumes, without those that an interrupted run has made.
  init(_ project: DockerProject, own: [Warren_V1_Volume]) {
    self.project = project
    for service in documents.services { add(service) }
    for container in project.allContainers where container.project == project.name { check(container) }
    for volume in project.namedVolumes { add(volume) }
    volumes.removeAll { volume in volume.source == nil && own.contains { $0.name == volume.record.name } }
    for volume in volumes { checkUsers(of: volume, own: own) }
    checkSurroundings()
  }

  private mutating func check(_ container: DockerContainer) {
    if container.isOneOff {
      if container.isActive {
        obstacles.append("\(container.name) is a run that has not ended; wait for it, or stop it")
      }
    } else if let service = project.service(of: container) {
      compare(container, with: service.spec.task)
    } else if container.isActive {
      obstacles.append(
        "\(container.name) is not a service in the files; add its -f or --profile, or remove it with 'docker rm -f'")
    } else if container.mounts.contains(where: { $0.volume != nil }) {
      warnings.append("\(container.name) is not a service in the files and profiles, so its data stays with Docker")
    }
  }

  private mutating func compare(_ container: DockerContainer, with task: TaskSpec) {
    let own = documents.sourceFiles.composeFiles.map(\.realPath)
    let files = container.composeFiles.filter { !own.contains($0.realPath) && access($0, F_OK) == 0 }
    // Values may be secret.
    let variables = Set(task.container.env).subtracting(container.environment).map(\.keyAndValue.key).sorted()
    let ports = Set(container.ports.map(\.hostPort)).subtracting(task.ports.map(\.hostPort) + [0]).sorted()
    let found = files.map { "the file \($0)" } + variables.map { "another value of \($0)" } + ports.map { "port \($0)" }
    if !found.isEmpty {
      differences.append("Docker's \(container.name) has \(found.prefix(5).joined(separator: ", "))")
    }
  }

  private mutating func add(_ service: DeclaredService) {
    let found = project.containers(of: service)
    for (index, container) in found.enumerated() {
      containers.append(
        .init(
          id: container.id, name: container.name, restartPolicy: container.restartPolicy,
          wasRunning: container.isRunning, startedAt: container.startedAt, rank: rank(of: service.spec)))
      for mount in container.mounts { add(mount, of: container, service.spec, slot: index + 1) }
    }
    if let replicas = service.spec.mode.replicas, found.count > replicas {
      warnings.append("Docker has \(found.count) containers of \(service.spec.name), and Warren starts \(replicas)")
    }
    if found.isEmpty {
      warnings.append(
        "Docker has no container of \(service.spec.name), so its anonymous volumes start empty, "
          + "and it gets the image that its tag means now")
    }
    addImage(of: service, found)
    paths = Set(paths + service.spec.task.writtenPaths).sorted()
  }

  /// The files have no cycle.
  private func rank(of spec: ServiceSpec) -> Int {
    var earlier = Set([spec.name])
    var rank = -1
    while !earlier.isEmpty, rank < documents.services.count {
      let specs = documents.services.map(\.spec).filter { earlier.contains($0.name) }
      earlier = Set(specs.flatMap { $0.startsAfter + [$0.task.networkOf] }).subtracting([""])
      rank += 1
    }
    return rank
  }

  private mutating func addImage(of service: DeclaredService, _ found: [DockerContainer]) {
    let builder = ([service] + documents.services).first { $0.build != nil && $0.image == service.image }
    let build = builder.flatMap { builder in builder.build.map { (builder.spec.name, $0.repository) } }
    // A digest means the same image everywhere, and Docker's archive would have another.
    if service.image.contains("@") { return }
    if let container = found.first, service.namesImage, !container.image.isSameImage(as: service.image) {
      return obstacles.append(
        "\(container.name) runs \(container.image), and the file says \(service.image); "
          + "run 'docker compose up -d' first, or undo the change")
    }
    if service.statedPullPolicy == "always", !found.isEmpty {
      warnings.append("\(service.spec.name) has pull_policy: always, so its next deploy may bring a newer image")
    }
    let ids = Set(found.map(\.imageID))
    let tag =
      service.namesImage ? service.image : "\(project.name)-\(service.spec.name.dropFirst(project.name.count + 1))"
    let earlier = images.firstIndex { $0.name.isSameImage(as: service.image) }
    if ids.union(earlier.map { [images[$0].source] } ?? []).count(where: { $0.hasPrefix("sha256:") }) > 1 {
      obstacles.append("Docker runs several versions of \(tag); bring them to one with 'docker compose up -d'")
    } else if let earlier {
      images[earlier].source = ids.first ?? images[earlier].source
    } else {
      images.append(Image(source: ids.first ?? tag, name: service.image, build: build))
    }
  }

  /// Each place where Docker's container has data must be the same place in Warren's.
  private mutating func add(
    _ mount: DockerContainer.Mount, of container: DockerContainer, _ spec: ServiceSpec, slot: Int
  ) {
    let own = spec.task.container.mount(at: mount.target)
    let place = "\(mount.target) of \(container.name)"
    if mount.isAnonymous, own == nil || own?.isAnonymousVolume == true, let volume = project.volume(mount.name) {
      guard spec.task.container.covers(mount.target) else {
        return add(volume, at: mount.target, of: spec, slot: spec.mode == .global ? 0 : slot, title: place)
      }
      guard volume.mayHaveData else { return }
      obstacles.append(
        "\(place) is an anonymous volume inside another mount; add '- \(mount.target)' to the service's volumes")
    } else if let name = mount.volume, own?.source != name {
      obstacles.append("\(place) is the volume \(name), and not in these files; use those that Docker was given")
    } else if let path = mount.writtenPath, own?.source.realPath != path.realPath,
      Mount(kind: .bind, source: path, target: mount.target).dataPath != nil
    {
      obstacles.append("\(place) is \(path), and not in these files; use those that Docker was given")
    }
  }

  private mutating func add(_ volume: DockerVolume, at target: String, of spec: ServiceSpec, slot: Int, title: String) {
    var record = Warren_V1_CreateVolumeRequest()
    record.name = "\(spec.name).\(slot)-\(volume.name.prefix(12))"
    record.owner.serviceName = spec.name
    record.owner.slot = UInt32(slot)
    record.owner.target = target.normalisedPath
    volumes.append(Volume(record: record, source: volume.mountpoint, title: title, dockerName: volume.name))
  }

  private mutating func add(_ volume: DockerVolume) {
    let declared = documents.volumes.first { $0.name == volume.name }
    var record = Warren_V1_CreateVolumeRequest()
    record.name = volume.name
    record.labels = declared?.labels ?? [:]
    record.options = volume.options ?? [:]
    if volume.driver != "local" {
      return obstacles.append("volume \(volume.name) has the driver \(volume.driver); copy its data to a local volume")
    }
    if let declared, declared.options.device.realPath != VolumeOptions(record.options).device.realPath {
      return obstacles.append("volume \(volume.name) has another device in Docker than in the file; use Docker's")
    }
    record.options = declared?.options.values ?? record.options
    let source = record.options.isEmpty ? volume.mountpoint : nil
    volumes.append(Volume(record: record, source: source, title: "volume \(volume.name)", dockerName: volume.name))
  }

  private mutating func checkUsers(of volume: Volume, own: [Warren_V1_Volume]) {
    let owner = volume.record.owner
    let taken = own.first {
      $0.name.lowercased() == volume.record.name.lowercased()
        || $0.isAnonymous(of: owner.serviceName, at: owner.target) && $0.hasOwner && $0.owner.slot == owner.slot
    }
    if let taken {
      obstacles.append(
        "Warren has \(volume.title) already; to keep that, leave --from-docker out; "
          + "to take Docker's, run 'warren volume delete \(taken.name)'")
    }
    for other in others {
      guard let mount = other.mounts.first(where: { $0.volume == volume.dockerName }) else { continue }
      if volume.source == nil {
        warnings.append("\(other.name) stays on Docker, and keeps using \(volume.title)")
      } else if mount.isWritable {
        obstacles.append("\(other.name) writes to \(volume.title) too; remove it with 'docker rm -f' first")
      } else {
        warnings.append("\(other.name) stays on Docker, and will not see what Warren writes to \(volume.title)")
      }
    }
  }

  private mutating func checkSurroundings() {
    networks = documents.externals.filter { $0.kind == .network }.map(\.name).sorted()
    let joined = Set(project.containers.flatMap(\.networks)).subtracting(["host", "none", "bridge"])
    for other in others {
      if let shared = other.networks.first(where: joined.contains) {
        warnings.append(
          "\(other.name) stays on Docker, and loses its connections to the project over network \(shared)")
      }
      for path in other.mounts.compactMap(\.writtenPath) where paths.contains(where: { $0.realPath == path.realPath }) {
        warnings.append("\(other.name) stays on Docker, and keeps writing to \(path)")
      }
    }
    for volume in project.allVolumes where volume.labels?[ServiceSpec.projectLabel] == project.name {
      if project.namedVolumes.contains(where: { $0.name == volume.name }) || !volume.mayHaveData { continue }
      warnings.append("volume \(volume.name) stays with Docker, because no service of these files and profiles uses it")
    }
  }

  /// - Parameter changed: what `docker diff` lists, with the directories above each entry.
  mutating func noteFiles(_ changed: [String], of container: DockerContainer) {
    let skipped = ["/tmp", "/var/tmp", "/run", "/var/run", "/var/cache", "/usr/sbin/docker-init", "/sbin/docker-init"]
    let ignored = skipped + container.mounts.map(\.target)
    let parents = Set(changed.compactMap { path in path.lastIndex(of: "/").map { String(path[..<$0]) } })
    let files = changed.filter { !parents.contains($0) && !ignored.contains(where: $0.isWithin) }.sorted()
    if files.isEmpty { return }
    let more = files.count > 3 ? " and \(files.count - 3) more" : ""
    warnings.append(
      "\(container.name) has files outside its volumes, which are not carried over: "
        + files.prefix(3).joined(separator: ", ") + more)
  }

  /// What it will do, for people.
  var lines: [String] {
    let names = containers.map(\.name).joined(separator: ", ")
    return images.map { "take the image \($0.name) (\(ByteCount.text($0.bytes)))" }
      + volumes.map {
        $0.source == nil ? "use \($0.title) where it is" : "copy \($0.title) (\(ByteCount.text($0.bytes)))"
      }
      + paths.map { "use \($0) where it is" } + networks.map { "use or create network \($0)" }
      + (containers.isEmpty ? [] : ["stop Docker's \(names), and set the restart policy to 'no'"])
      + ["deploy stack \(project.name)"]
  }
}

extension String {
  /// `nginx` is `docker.io/library/nginx:latest`.
  func isSameImage(as other: String) -> Bool {
    self == other || (try? ImageReference(self).description == ImageReference(other).description) == true
  }
}
