import ClusterModel
import Deploying
import Manifests
import OCI
import ProgramSupport
import WarrenProto

/// Plans what a takeover carries over from one stack, and finds what cannot be carried over. Planning changes nothing.
struct ProjectPlan {
  struct Volume: Sendable {
    /// The request that creates the volume in Warren.
    var record: Warren_V1_CreateVolumeRequest
    /// The Docker directory to copy from. Nil for a volume with driver options, which is mounted without copying.
    let source: String?
    /// The volume's description in messages.
    let title: String
    let dockerName: String
    /// The node of Swarm that has the volume; nil for this machine.
    var node: NodeID?
    /// Whether the volume has options that any node can mount.
    var isOnAnyNode = false
    var bytes: Int64 = 0
  }

  struct Image: Sendable {
    /// Docker's id of the image, or its tag if no container runs it.
    var source: String
    /// The image's name in the Compose file.
    let name: String
    /// For a built image, the service that builds it and the image's repository.
    let build: (service: String, repository: String)?
    /// The digests under which Docker knows the image.
    var digests: [String] = []
    var bytes: Int64 = 0
  }

  let source: ProjectSource
  let project: DockerProject
  var volumes: [Volume] = []
  var images: [Image] = []
  private(set) var containers: [TakeoverRecord.Container] = []
  /// The services that are not running in Docker. `failingServices` has the unhealthy or restarting services.
  var stoppedServices: Set<String> = []
  var failingServices: [String: DockerContainer.Health] = [:]
  var findings = TakeoverFindings()

  private var documents: DocumentSet { project.documents }

  init(_ source: ProjectSource, in server: DockerServer) throws {
    self.source = source
    project = DockerProject(name: source.stack, documents: source.request.documents, server: server)
    for service in documents.services { add(service) }
    for container in server.containers where container.stack == project.name { check(container) }
    for volume in project.namedVolumes { add(volume) }
    findings.differences = try project.differences()
    if let home = source.foreignHome {
      findings.warnings.append(
        "the files of \(project.name) are read with HOME=\(home); deploy them as that user from now on")
    }
    for volume in server.volumes where volume.labels?[ServiceSpec.projectLabel] == project.name && volume.mayHaveData {
      if project.namedVolumes.contains(where: { $0.name == volume.name }) { continue }
      findings.warnings.append("volume \(volume.name) stays with Docker, because no service of these files uses it")
    }
    if Set(project.containers.map { $0.project ?? $0.id }).count > 1 {
      findings.obstacles.append("a container of 'docker run' is named like \(project.name); use 'docker rename' on it")
    }
  }

  /// An empty plan for a stack of Swarm, which `SwarmPlanner` fills in.
  init(ofSwarm source: ProjectSource) {
    self.source = source
    project = DockerProject(name: source.stack, documents: source.request.documents, server: DockerServer())
  }

  /// Returns a deploy request adjusted to match what Docker runs. Later deploys use the files without adjustments.
  func request(after record: TakeoverRecord) -> DeployRequest {
    var request = source.request
    request.images = record.builtImages
    request.stoppedServices = stoppedServices
    // Pull only missing images, so that nodes do not query a registry for an image that was copied from Docker.
    request.intent.pullMissing = true
    request.intent.startExited = false
    request.intent.fromComposeUp = record.swarm == nil
    // The leader lets the takeover deploy from the node of its record, but a Swarm's is run from anywhere.
    request.intent.ignoreDocker = record.swarm != nil
    for (index, service) in documents.services.enumerated() {
      var spec = service.spec
      let renamed = record.renamedImages[project.name]?.first { $0.key.isSameImage(as: service.image) }
      spec.task.container.image = record.swarm?.images[spec.name] ?? renamed?.value ?? service.image
      if service.statedPullPolicy == "always" { spec.task.container.options.pullPolicy = .missing }
      if let replicas = spec.mode.replicas {
        spec.mode = .replicated(replicas: max(replicas, project.containers(of: service).count))
      }
      // Drop the dependencies that would keep the service waiting forever. Under Docker, the service ran or could start
      // without them.
      let dropped =
        stoppedServices.contains(spec.name)
        ? spec.startsAfterCompletion.filter(hasEndedOnDocker) : spec.startsAfter.filter { !isAwaited($0) }
      for list in ServiceSpec.dependencyLists {
        spec[keyPath: list].removeAll(where: dropped.contains)
      }
      request.documents.services[index].lifeCycle?.linked.removeAll {
        !isAwaited($0) && !stoppedServices.contains(spec.name)
      }
      request.documents.services[index].spec = spec
    }
    return request
  }

  /// Whether the takeover fails unless this service runs and is healthy.
  func isAwaited(_ service: String) -> Bool { !stoppedServices.contains(service) && failingServices[service] == nil }

  private func hasEndedOnDocker(_ service: String) -> Bool {
    project.containers.contains { $0.serviceName == service && $0.hasEverStarted && !$0.isRunning }
  }

  private mutating func check(_ container: DockerContainer) {
    let name = container.name
    if let service = container.swarmService {
      findings.obstacles.append(
        "\(name) is a task of Swarm's service \(service); put that into a stack, "
          + "and move it with 'warren takeover --swarm'"
      )
    } else if container.isOneOff {
      guard container.isActive else { return }
      findings.obstacles.append("\(name) is a run that has not ended; wait for it, or stop it")
    } else if container.isRemovedOnStop {
      findings.obstacles.append(
        "\(name) was started with --rm, so stopping it would delete it and leave no way back; run it without --rm")
    } else if container.project == nil, let other = container.links.first {
      findings.obstacles.append("\(name) reaches \(other) by --link; run both with one --network in its place")
    } else if container.isPaused {
      findings.obstacles.append("\(name) is paused; run 'docker unpause' or 'docker stop' on it")
    } else if project.service(of: container) != nil {
      return
    } else if container.isActive {
      let files = documents.sourceFiles.composeFiles.joined(separator: ", ")
      findings.obstacles.append(
        "\(name) is not a service in the files (\(files)); add it to them, or if it is no longer needed, "
          + DockerClient.adviceToStop(name))
    } else if container.mounts.contains(where: { $0.volume != nil }) {
      findings.warnings.append("\(name) is not a service in the files and profiles, so its data stays with Docker")
    }
  }

  private mutating func add(_ service: DeclaredService) {
    let name = service.spec.name
    let found = project.containers(of: service)
    let isAwaitedByOthers = documents.services.map(\.spec).contains {
      $0.startsAfter.contains(name) && !$0.startsAfterStart.contains(name)
    }
    for (index, container) in found.enumerated() {
      containers.append(
        .init(
          id: container.id, name: container.name, restartPolicy: container.restartPolicy,
          wasRunning: container.isRunning, health: container.health, startedAt: container.startedAt,
          rank: rank(of: service.spec), isAwaitedHealthy: isAwaitedByOthers))
      for mount in container.mounts { add(mount, of: container, service.spec, slot: index + 1) }
    }
    let startsAll = source.startsIdleProject && !project.containers.contains(where: \.isRunning)
    if !startsAll, !found.contains(where: \.isRunning), service.spec.schedule == nil { stoppedServices.insert(name) }
    failingServices[name] = found.map(\.health).first(where: \.isFailing)
    if let replicas = service.spec.mode.replicas, found.count > replicas {
      findings.warnings.append("\(name) keeps its \(found.count) containers until the next deploy sets \(replicas)")
    }
    if found.isEmpty {
      findings.warnings.append(
        "Docker has no container of \(name), so its anonymous volumes start empty, "
          + "and it gets the image that its tag means now")
    }
    addImage(of: service, found)
  }

  /// Returns the length of the service's longest chain of start dependencies. The dependencies have no cycle.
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
    if let container = found.first, service.namesImage, !container.image.isSameImage(as: service.image) {
      return findings.obstacles.append(
        "\(container.name) runs \(container.image), and the file says \(service.image); "
          + "run '\(DockerClient.composeCommand) up -d' first, or undo the change")
    }
    // Do not copy an image pinned by digest: any pull yields the same image, but `docker save` changes the digest.
    if service.image.contains("@") { return }
    if service.statedPullPolicy == "always", !found.isEmpty {
      findings.warnings.append("\(service.spec.name) has pull_policy: always, so its next deploy may change its image")
    }
    let ids = Set(found.map(\.imageID))
    let tag =
      service.namesImage ? service.image : "\(project.name)-\(service.spec.name.dropFirst(project.name.count + 1))"
    let earlier = images.firstIndex { $0.name.isSameImage(as: service.image) }
    if ids.union(earlier.map { [images[$0].source] } ?? []).count(where: { $0.hasPrefix("sha256:") }) > 1 {
      findings.obstacles.append(
        "Docker runs several versions of \(tag); bring them to one with '\(DockerClient.composeCommand) up -d'")
    } else if let earlier {
      images[earlier].source = ids.first ?? images[earlier].source
    } else {
      images.append(Image(source: ids.first ?? tag, name: service.image, build: build))
    }
  }

  /// Plans a mount. Wherever Docker's container has data, Warren's container must mount the same data.
  private mutating func add(
    _ mount: DockerContainer.Mount, of container: DockerContainer, _ spec: ServiceSpec, slot: Int
  ) {
    let own = spec.task.container.mount(at: mount.target)
    let place = "\(mount.target) of \(container.name)"
    let remedy = "and not in the files; correct those or their .env"
    if mount.isAnonymous, own == nil || own?.isAnonymousVolume == true, let volume = project.server.volume(mount.name) {
      let slot = spec.mode == .global ? 0 : slot
      add(volume, at: mount.target, of: spec, slot: slot, title: place, hasData: volume.mayHaveData)
    } else if let name = mount.volume, own?.source != name {
      findings.obstacles.append("\(place) is the volume \(name), \(remedy)")
    } else if let path = mount.dataPath, own?.source.realPath != path.realPath {
      findings.obstacles.append("\(place) is \(path), \(remedy)")
    }
  }

  /// Plans the copy of an anonymous volume. Warren makes none inside another mount, so such a one must be empty.
  mutating func add(
    _ volume: DockerVolume, at target: String, of spec: ServiceSpec, slot: Int, title: String, hasData: Bool,
    on node: NodeID? = nil
  ) {
    if spec.task.container.covers(target) {
      guard hasData else { return }
      return findings.obstacles.append(
        "\(title) is an anonymous volume inside another mount; add '- \(target)' to the service's volumes")
    }
    var record = Warren_V1_CreateVolumeRequest()
    record.name = "\(spec.name).\(slot)-\(volume.name.prefix(12))"
    record.owner.serviceName = spec.name
    record.owner.slot = UInt32(slot)
    record.owner.target = target.normalisedPath
    volumes.append(Volume(record: record, source: volume.mountpoint, title: title, dockerName: volume.name, node: node))
  }

  /// - Parameters:
  ///   - name: its name in Warren, if that is not Docker's.
  ///   - isOnAnyNode: whether its options lead to the same data on every node, or to none that has to be kept.
  mutating func add(_ volume: DockerVolume, as name: String? = nil, on node: NodeID? = nil, isOnAnyNode: Bool = false) {
    let declared = documents.volumes.first { $0.name == volume.name }
    let title = "volume \(volume.name)\(isOnAnyNode ? "" : node.map { " on \($0)" } ?? "")"
    var record = Warren_V1_CreateVolumeRequest()
    record.name = name ?? volume.name
    record.labels = declared?.labels ?? [:]
    record.options = volume.options ?? [:]
    if volume.driver != "local" {
      return findings.obstacles.append("\(title) has the driver \(volume.driver); copy its data to a local volume")
    }
    if let declared, declared.options.device.realPath != VolumeOptions(record.options).device.realPath {
      return findings.obstacles.append("\(title) has another device in Docker than in the file; use Docker's")
    }
    record.options = declared?.options.values ?? record.options
    let source = record.options.isEmpty ? volume.mountpoint : nil
    volumes.append(
      Volume(
        record: record, source: source, title: title, dockerName: volume.name, node: node,
        isOnAnyNode: isOnAnyNode || VolumeOptions(record.options).isShared))
  }

  /// Warns of changed files outside the volumes. `changed` comes from `docker diff`, and includes parent directories.
  mutating func noteFiles(_ changed: [String], of container: DockerContainer) {
    let skipped = ["/tmp", "/var/tmp", "/run", "/var/run", "/var/cache", "/usr/sbin/docker-init", "/sbin/docker-init"]
    let spec = project.service(of: container)?.spec.task.container
    let declared = (spec?.mounts.map(\.target) ?? []) + (spec?.secretReferences.map(\.reference.target) ?? [])
    let ignored = skipped + declared + container.mounts.map(\.target)
    let parents = Set(changed.compactMap { path in path.lastIndex(of: "/").map { String(path[..<$0]) } })
    let files = changed.filter { !parents.contains($0) && !ignored.contains(where: $0.isWithin) }.sorted()
    if files.isEmpty { return }
    let more = files.count > 3 ? " and \(files.count - 3) more" : ""
    findings.warnings.append(
      "\(container.name) has files outside its volumes, which are not carried over: "
        + files.prefix(3).joined(separator: ", ") + more)
  }
}

extension Warren_V1_Volume {
  /// Whether a takeover made this volume from the given Docker volume. `ProjectPlan` chooses the names.
  func isCopy(of volume: DockerVolume) -> Bool {
    hasOwner ? name.hasSuffix("-\(volume.name.prefix(12))") && volume.name.count == 64 : name == volume.name
  }
}

extension String {
  /// Whether two references name the same image, as `nginx` and `docker.io/library/nginx:latest` do.
  package func isSameImage(as other: String) -> Bool {
    self == other || (try? ImageReference(self).description == ImageReference(other).description) == true
  }
}
