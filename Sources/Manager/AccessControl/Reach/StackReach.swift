import ClusterModel
import ClusterStore
import DataRules
import Ingress
import ManagerCore
import Orchestration

/// Lists the grants of a deployer's stacks: each kind of access that they have to something outside them. Pure.
///
/// The stacks' own volumes, secrets and builds need no grant, nor do networks that no other stack uses.
struct StackReach {
  /// Prefixes of the container labels that configure the routes of reverse proxies.
  private static let proxyLabels = ["traefik.", "caddy"]
  /// Prefixes of the labels that tell Warren and reverse proxies who owns a container.
  private static let identityLabels = ["com.docker.", ServiceSpec.ownLabelPrefix]
  /// Paths that need no grant when mounted read-only, since any image could contain the same files.
  private static let harmlessPaths = ["/etc/localtime", "/etc/timezone"]

  let view: StoreView
  private let ownership: StackOwnership
  private let mounts: MountResolver
  private let names: SharedNames
  /// The other stacks' services that publish a port only on the node where their task runs.
  private let foreignPublishers: [ServiceSpec]

  init(in view: StoreView, _ ownership: StackOwnership) {
    self.view = view
    self.ownership = ownership
    mounts = MountResolver(view)
    names = SharedNames(in: view, ownership)
    foreignPublishers = view.services.map(\.spec).filter {
      !ownership.owns($0.labels) && $0.task.ports.contains { !$0.isMesh }
    }
  }

  var services: [ClusterService] { view.services.filter { !$0.deleting && ownership.owns($0.spec.labels) } }

  /// The grants of all services of the stacks.
  var grants: [Grant] {
    let own = Set(services.map(\.spec.name))
    let labelled = view.declaredHosts.filter { $0.isFromLabels && own.contains($0.service) }.map {
      Grant(service: $0.service, key: "labels: \($0.name)", resource: .site("labels \($0.name)"))
    }
    return services.flatMap { grants(of: $0) } + labelled
  }

  /// - Parameter slots: the slots to consider; nil for all of the service's slots.
  func grants(of service: ClusterService, slots: ClosedRange<Int>? = nil) -> [Grant] {
    let spec = service.spec
    let settings = hostAccess(of: spec.task) + foreignObjects(of: spec)
    return settings.map { Grant(service: spec.name, key: $0, resource: .setting($0)) }
      + data(of: service, slots: slots ?? service.dataSlots) + devices(of: spec) + networks(of: spec)
      + ulimits(of: spec) + names.grants(of: spec) + ports(of: spec) + sites(of: spec) + labels(of: spec)
  }

  private func hostAccess(of task: TaskSpec) -> [String] {
    let container = task.container
    let options = container.options
    let switches = [
      "privileged": options.isPrivileged,
      "pid: host": options.sharesHostPID,
      "ipc: host": options.sharesHostIPC,
      "network_mode: host": task.network == .host,
      "pre_start.privileged": container.hasPrivilegedStep,
      "post_start.privileged": options.postStart.contains(where: \.isPrivileged),
      "pre_stop.privileged": options.preStop.contains(where: \.isPrivileged),
      "volumes: the Docker socket": !options.dockerAPIPaths.isEmpty,
      "x-warren.docker_logs": options.readsDockerLogs,
      "oom_score_adj: \(options.oomScoreAdjust)": options.oomScoreAdjust < 0,
      // With an arbitrary tag, a container could pose as a system program in the log.
      "logging.options.tag: \(options.logTag)": !options.logTag.isEmpty,
      // The messages are sent from the host, which reaches more than a container does.
      "logging.options.gelf-address: \(options.logAddress)": !options.logAddress.isEmpty,
    ]
    let lists = [
      "cap_add": container.addedCapabilities.map(RootSetting.capability).filter {
        !RootSetting.defaultCapabilities.contains($0)
      },
      "sysctls": options.sysctls,
      "logging.options.labels": options.logLabels,
      "security_opt": options.securityOptions,
      "device_cgroup_rules": options.deviceCgroupRules,
    ]
    return switches.filter(\.value).keys + lists.flatMap { key, values in values.map { "\(key): \($0)" } }
  }

  /// Returns a grant for each ulimit. The grant's level is the hard limit, because a process can raise its soft limit
  /// that far.
  private func ulimits(of spec: ServiceSpec) -> [Grant] {
    spec.task.container.ulimits.map {
      let key = "ulimits: \($0.name)"
      return Grant(service: spec.name, key: key, resource: .setting(key), level: $0.hard)
    }
  }

  private func foreignObjects(of spec: ServiceSpec) -> [String] {
    let task = spec.task
    var keys = task.container.secretReferences.compactMap { use, reference -> String? in
      guard let secret = view.secret(use.kind, named: reference.name), !ownership.owns(secret.labels) else {
        return nil
      }
      return "\(secret.kind.noun)s: \(secret.name)"
    }
    keys += ([task.container.image] + task.container.stepImages).filter { !ownership.mayRun($0) }.map { "image: \($0)" }
    let owner = view.service(named: task.networkOf)?.spec
    if !task.networkOf.isEmpty, owner.map(ownership.mayChange) != true {
      keys.append("network_mode: service:\(task.networkOf)")
    }
    return keys
  }

  private func data(of service: ClusterService, slots: ClosedRange<Int>) -> [Grant] {
    let spec = service.spec
    var grants = spec.task.container.options.livePaths.flatMap { path in
      let grant = Grant(service: spec.name, key: "volumes: \(path.source)", resource: .path(path.source, options: []))
      return grant.at([.node(path.nodeID)])
    }
    lazy var places = Set(slots.flatMap { self.places(of: service, slot: $0) })
    for mount in spec.task.container.mounts {
      for resource in resources(of: mount, of: service, slots: slots) {
        var grant = Grant(service: spec.name, key: "volumes: \(mount.source)", resource: resource)
        grant.level = mount.readOnly ? 0 : 1
        let isSameEverywhere = mount.kind == .volume && view.volume(named: mount.source)?.options.isShared == true
        grants += grant.at(isSameEverywhere ? [] : places)
      }
    }
    // A service inherits the anonymous volumes of a deleted service with the same name.
    for volume in view.volumes where volume.owner?.serviceName.lowercased() == spec.name.lowercased() {
      guard volume.labels[ServiceSpec.stackLabel] != nil, !ownership.owns(volume.labels) else { continue }
      grants.append(
        Grant(service: spec.name, key: "volumes: \(volume.name)", resource: .volume(volume.name, subpath: "")))
    }
    return grants
  }

  private func resources(of mount: Mount, of service: ClusterService, slots: ClosedRange<Int>) -> [Grant.Resource] {
    if mount.kind == .bind {
      let path = mount.source.normalisedPath
      if mount.readOnly, Self.harmlessPaths.contains(path) { return [] }
      return [.path(path, options: [mount.propagation, mount.recursive].filter { !$0.isEmpty })]
    }
    guard mount.kind == .volume, !mount.source.isEmpty else { return [] }
    let names = slots.map {
      TaskTemplate(service: service.id, name: service.spec.name, slot: $0).resolve(mount.source) ?? mount.source
    }
    return Set(names).filter { !ownership.owns(volume: $0) }.map { .volume($0.lowercased(), subpath: mount.subpath) }
  }

  /// The node that holds the slot's data, or else every node on which the scheduler may place the slot.
  private func places(of service: ClusterService, slot: Int) -> Set<Grant.Place> {
    if let node = mounts.slotData(DataSlot(service, slot)).pinnedHome.node, service.spec.allows(node, in: view) {
      return [.node(node)]
    }
    return allowedPlaces(of: service.spec)
  }

  private func allowedPlaces(of spec: ServiceSpec) -> Set<Grant.Place> {
    let nodes = view.workers(matching: spec.task.placement.constraints).map { Grant.Place.node($0.id) }
    let isBound = spec.task.placement.constraints.contains { $0.hasPrefix(RelativePaths.constraint) }
    return Set(isBound && !nodes.isEmpty ? nodes : nodes + [.anyNode])
  }

  private func devices(of spec: ServiceSpec) -> [Grant] {
    spec.task.container.devices.flatMap {
      Grant(service: spec.name, key: "devices: \($0)", resource: .device($0)).at(allowedPlaces(of: spec))
    }
  }

  private func networks(of spec: ServiceSpec) -> [Grant] {
    spec.task.memberships.flatMap { network in
      var resources = network.address.map { [Grant.Resource.name("\($0)", network: network.name)] } ?? []
      if names.isForeign(network: network.name) { resources.append(.network(network.name)) }
      return resources.map { Grant(service: spec.name, key: "networks: \(network.name)", resource: $0) }
    }
  }

  private func ports(of spec: ServiceSpec) -> [Grant] {
    spec.task.ports.flatMap { port in
      var port = port
      if port.hostIP == "0.0.0.0" { port.hostIP = "" }
      let text = port.displayText
      var resources = [Grant.Resource.port(text)]
      if port.isMesh { resources.append(.setting("\(text) on every node")) }
      if port.servesIPv6 { resources.append(.setting("\(text) on IPv6")) }
      if port.audience == nil { resources.append(.setting("\(text) for public clients")) }
      for node in port.audience ?? view.nodes.map(\.id) { resources.append(.setting("\(text) in public on \(node)")) }
      let grants = resources.map { Grant(service: spec.name, key: "ports: \(text)", resource: $0) }
      let contested = contestedPlaces(of: port, spec).map {
        Grant(service: spec.name, key: "ports: \(text)", resource: .setting("\(text) beside another stack"), place: $0)
      }
      return grants + contested
    }
  }

  /// The nodes on which this service competes for the port with another stack's service. The first to start wins.
  private func contestedPlaces(of port: PublishedPort, _ spec: ServiceSpec) -> Set<Grant.Place> {
    let rivals = foreignPublishers.filter { $0.task.ports.contains(where: port.conflicts) }
    return rivals.isEmpty ? [] : allowedPlaces(of: spec).intersection(rivals.flatMap(allowedPlaces))
  }

  private func sites(of spec: ServiceSpec) -> [Grant] {
    let keys = spec.https.map { "x-warren.https: \($0.host)" } + spec.http.map { "x-warren.http: \($0.host)" }
    return keys.map { Grant(service: spec.name, key: $0, resource: .site($0)) }
  }

  /// Returns the grants for labels. Each names its service, since the same label elsewhere would create other routes.
  private func labels(of spec: ServiceSpec) -> [Grant] {
    (Array(spec.labels) + spec.task.container.labels).compactMap { key, value in
      let text = "\(spec.name) \(key)=\(value)"
      if Self.proxyLabels.contains(where: key.lowercased().hasPrefix) {
        return Grant(service: spec.name, key: "labels: \(key)", resource: .site(text))
      }
      let isOwnStack = key == ServiceSpec.stackLabel && value == spec.stack
      let isFreeName = key == ServiceSpec.containerNameLabel && !names.isForeign(containerName: value)
      guard Self.identityLabels.contains(where: key.hasPrefix), !isOwnStack, !isFreeName else { return nil }
      return Grant(service: spec.name, key: "labels: \(key)", resource: .setting(text))
    }
  }
}

extension Grant {
  /// Returns this grant, plus a copy of it for each of the places.
  fileprivate func at(_ places: Set<Place>) -> [Grant] {
    [self] + places.map { Grant(service: service, key: key, resource: resource, place: $0, level: level) }
  }
}
