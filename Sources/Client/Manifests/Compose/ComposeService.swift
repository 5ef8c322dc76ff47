import ClusterModel
import OCI

/// One service of a Compose file.
struct ComposeService {
  typealias Setter = @Sendable (inout ComposeService, DocumentValue) throws -> Void

  struct Dependency {
    enum Condition { case started, healthy, completed }

    let name: String
    let place: Place
    var isRequired = true
    var condition = Condition.started
    /// Whether the service restarts when the dependency is replaced.
    var restarts = false
  }

  /// The service's name in the Compose file.
  let key: String
  let place: Place
  let resources: ComposeResources
  /// Whether the service has Compose's life cycle even outside a project. This is true if it is in a stack, and its
  /// `deploy` has no key other than `resources`.
  let followsCompose: Bool
  var lifeCycle = ComposeLifeCycle()
  var spec: ServiceSpec
  var replicas: Int?
  var isGlobal = false
  /// Whether the service runs to completion.
  var isJob = false
  var containerName = ""
  /// The host address for published ports that specify no address. Empty means all addresses.
  var hostAddress = ""
  var gatewayOrder: [String] = []
  var links: [(service: String, alias: String)] = []
  /// The service whose network this one shares, by its key or its `container_name`.
  var networkOwner: (name: String, place: Place)?
  var dependencies: [Dependency] = []
  var volumes: [ComposeVolume] = []
  /// The `volumes_from` items that `ComposeVolumeSharing` has not yet resolved into `volumes`.
  var volumesFrom: [ComposeVolumeSharing.Item] = []
  var build: ImageBuild?
  var takesAnyGPUVendor = false

  var reading: ComposeReading { resources.reading }

  /// The keys that are read last, in this order, because they override other keys or depend on them.
  private static let lateKeys = ["labels", "deploy", "networks", "ports", "runtime"]

  init(_ entry: DocumentValue.Entry, _ resources: ComposeResources) throws {
    if entry.value.isNull {
      throw DocumentError(entry.keyPlace, "service \(entry.key) is empty; give it an image at least")
    }
    (key, place, self.resources) = (entry.key, entry.keyPlace, resources)
    spec = ServiceSpec(name: resources.scoped(entry.key), task: TaskSpec(container: ContainerSpec(image: "")))
    let deploy = try entry.value.field("deploy")?.fields() ?? []
    followsCompose = resources.reading.isStack && deploy.allSatisfy { $0.key == "resources" }
    let environment = try ComposeEnvironment(of: entry.value, reading)
    spec.task.container.env = environment.variables
    options.unsetEnv = environment.unset
    let fields = try entry.value.fields()
    for field in fields where !Self.lateKeys.contains(field.key) { try read(field, of: entry.value) }
    for key in Self.lateKeys {
      let value = fields.first { $0.key == key }?.value
      let set = Self.setters[key] ?? Self.optionSetters[key]
      if key == "networks" { try setNetworks(value) } else if let value { try set?(&self, value) }
    }
    try readSteps(of: entry.value)
    try readExtension(of: entry.value)
    try readBackups(of: entry.value)
    try readStandbys(of: entry.value)
    if let platform = try entry.value.field("platform")?.text(), platform.hasPrefix("linux/") {
      build?.arguments.append("--platform=\(platform)")
    }
    if options.memorySwapBytes != 0, spec.task.limits.memoryBytes == 0 {
      options.memorySwapBytes = 0
      if let value = try entry.value.field("memswap_limit") { reading.note(value, "has no effect without mem_limit") }
    }
    if reading.isStack, try entry.value.entriesByKey()["x-warren-host-socket"]?.value.flag() != true {
      try replaceDockerSocket(in: entry.value)
    }
  }

  /// Replaces a mount of docker.sock with Warren's read-only Docker API. The real socket would give the container root
  /// access to the node, and would not list the cluster's containers.
  private mutating func replaceDockerSocket(in service: DocumentValue) throws {
    let isSocket = { (volume: ComposeVolume) in
      volume.mount.kind == .bind && ["/var/run/docker.sock", "/run/docker.sock"].contains(volume.mount.source)
    }
    volumes = volumes.keepingLast { $0.mount.target }
    options.dockerAPIPaths = volumes.filter(isSocket).map(\.mount.target)
    let tool = SocketTool(image: spec.task.container.image)
    if !spec.task.usesDockerAPI, let tool, case .worksBeside(let command) = tool.verdict {
      reading.note(service, "runs \(tool.name), whose feature Warren has too: '\(command)'")
    }
    guard spec.task.usesDockerAPI, let value = try service.field("volumes") else { return }
    volumes.removeAll(where: isSocket)
    let subject = "gets Warren's read-only Docker API for docker.sock"
    guard let tool else {
      return reading.note(value, "\(subject); x-warren-host-socket: true mounts the node's own")
    }
    if let problem = tool.problem(readsLogs: options.readsDockerLogs) {
      reading.warn(value, "mounts docker.sock, but \(problem)")
    } else {
      reading.note(value, "\(subject), with which \(tool.name) works")
    }
  }

  private mutating func read(_ field: DocumentValue.Entry, of service: DocumentValue) throws {
    if let set = Self.setters[field.key] ?? Self.optionSetters[field.key] { return try set(&self, field.value) }
    if reading.isStack, let set = Self.stackSetters[field.key] { return try set(&self, field.value) }
    if field.key == "cpu_quota" {
      let (quota, period) = (
        try field.value.integer(-1...Int(Int32.max)), try service.field("cpu_period")?.integer(1000...1_000_000)
      )
      if quota > 0 { spec.task.limits.nanoCPUs = Int64(quota) * 1_000_000_000 / Int64(period ?? 100_000) }
      return
    }
    guard let rule = Self.otherKeys[field.key] else {
      throw DocumentError.unknown(
        field, Array(Self.setters.keys) + Self.optionSetters.keys + Self.otherKeys.keys + ["networks", "cpu_quota"])
    }
    switch rule {
    case .accepted: break
    case .noted(let reason): reading.note(field.value, "has no effect: \(reason)")
    case .unsupported(let hint, let harmless):
      let isHarmless =
        try field.value.isList
        ? field.value.list().isEmpty : !field.value.isMapping && harmless.contains(field.value.text().lowercased())
      if !isHarmless { reading.leaveOut(field, hint) }
    }
  }

  /// The settings that Compose's life cycle would give the service.
  private func lifeCycle(of task: TaskSpec, among siblings: ComposeSiblings) -> ComposeLifeCycle {
    var result = lifeCycle
    // As in Docker, a container that shares the network of the host or of a service also gets its host name.
    result.hostname = task.network == .host ? "{{.Node.Hostname}}" : siblings.hostnames[task.networkOf] ?? ""
    // Swarm files may have links that form a cycle.
    let keys = siblings.linksFormCycle ? [] : Set(links.map(\.service)).subtracting(dependencies.map(\.name)).sorted()
    result.linked = keys.compactMap { siblings.namesByKey[$0] }
    return result
  }

  func declared(among siblings: ComposeSiblings, project: ComposeProject) throws -> DeclaredService {
    var (spec, build) = (spec, build)
    build?.repository = BuildName.repository(for: "\(project.name)-\(key)")
    build?.defaultName = "\(project.name)-\(key)".lowercased()
    if spec.task.container.image.isEmpty {
      guard let build else {
        throw DocumentError(place, "service \(key) has no image; name one with image: NAME[:TAG], or give build")
      }
      spec.task.container.image = build.repository
    }
    // A step that names the service's image gets the service's build or digest.
    for (index, step) in options.preStart.enumerated() where step.image == spec.task.container.image {
      spec.task.container.options.preStart[index].image = ""
    }
    if isGlobal, replicas != nil {
      throw DocumentError(
        place, "service \(key) is global and has replicas; it is one task on every node; leave one of the two out")
    }
    spec.mode = isGlobal ? .global : .replicated(replicas: replicas ?? 1)
    spec.task.networkAliases = aliases(among: siblings)
    if let first = siblings.namesByContainerName[containerName] {
      guard first == spec.name else {
        throw DocumentError(place, "services \(first) and \(spec.name) have one container_name; rename one")
      }
      if reading.isStack { spec.labels[ServiceSpec.containerNameLabel] = containerName }
    }
    let volumes = volumes.keepingLast { $0.mount.target }
    spec.task.container.mounts = volumes.map(\.mount)
    if let networkOwner {
      guard let owner = siblings.namesByKey[networkOwner.name] ?? siblings.namesByContainerName[networkOwner.name]
      else {
        throw DocumentError(
          networkOwner.place, "'\(networkOwner.name)' is not a service here; use network_mode: service:NAME")
      }
      spec.task.networkOf = owner
    }
    // As in Docker, `cap_add` overrides `cap_drop` for a capability in both lists, unless `cap_add` includes ALL.
    let added = spec.task.container.capAdd
    if reading.isStack, !added.contains("ALL") { spec.task.container.capDrop.removeAll(where: added.contains) }
    if isJob || siblings.awaitedJobs.contains(key) {
      // A job could never complete if it were restarted after a success.
      if spec.task.restart.condition == .any {
        spec.task.restart.condition = lifeCycle.statesRestart || isJob ? .onFailure : .none
      }
    }
    for dependency in dependencies {
      if dependency.isRequired, siblings.namesByKey[dependency.name] == nil {
        let reason =
          siblings.allKeys.contains(dependency.name)
          ? "whose profile is not selected; select it with --profile" : "which is not in this file; add it"
        throw DocumentError(
          dependency.place, "service \(key) depends on '\(dependency.name)', \(reason), or leave it out")
      }
      spec.startsAfter.append(resources.scoped(dependency.name))
      if dependency.restarts { spec.restartsWith.append(resources.scoped(dependency.name)) }
      if !dependency.isRequired { spec.startsAfterOptional.append(resources.scoped(dependency.name)) }
      switch dependency.condition {
      case .started: if reading.isStack { spec.startsAfterStart.append(resources.scoped(dependency.name)) }
      case .healthy: break
      case .completed: spec.startsAfterCompletion.append(resources.scoped(dependency.name))
      }
    }
    let lifeCycle = lifeCycle(of: spec.task, among: siblings)
    if followsCompose { spec.follow(lifeCycle) }
    let localTargets = Set(volumes.filter(\.isLocal).map(\.mount.target))
    var declared = DeclaredService(spec: spec, place: place, build: build, localTargets: localTargets, project: project)
    for volume in volumes { declared.homePaths[volume.mount.target] = volume.homePath }
    declared.gatewayOrder = gatewayOrder
    if reading.isStack { declared.lifeCycle = lifeCycle }
    declared.takesAnyGPUVendor = takesAnyGPUVendor
    return declared
  }
}
