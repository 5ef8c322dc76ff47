import ClusterModel
import Foundation
import Manifests
import ProgramSupport
import Yams

/// Writes a Compose file that describes Docker's containers, omitting the settings that come from their images.
///
/// A container created by `docker run` is deployed from this file. For a Compose project, the file is only parsed and
/// compared with the project's real files, so that both sides of the comparison go through the same parser.
/// https://docs.docker.com/reference/api/engine/version/v1.44/#tag/Container/operation/ContainerInspect
struct ComposeWriter {
  private let container: DockerContainer
  private let server: DockerServer
  private let config: DockerObject
  private let host: DockerObject
  private let image: DockerObject
  private var service = Node.Mapping()

  /// - Parameter isForComparison: whether to leave out the log driver and the start order. The driver mostly comes from
  ///   the daemon's settings, and Docker does not always record the order.
  static func text(of stack: String, in server: DockerServer, isForComparison: Bool = false) throws -> String {
    var services = Node.Mapping()
    let containers = server.containers(of: stack).sorted(on: \.number).distinct(by: \.service)
    for container in containers {
      services[container.service] = ComposeWriter(container, in: server, isForComparison: isForComparison).node
    }
    var file: Node.Mapping = ["name": scalar(stack), "services": .mapping(services)]
    let volumes = containers.flatMap(\.mounts).filter { !$0.isAnonymous }.compactMap(\.volume)
    let networks = containers.flatMap(\.networks).filter { !builtInNetworks.contains($0) }
    for (key, names) in [("volumes", volumes), ("networks", networks)] where !names.isEmpty {
      file[key] = .mapping(Node.Mapping(Set(names).sorted().map { (Node($0), ["external": "true"]) }))
    }
    return try Yams.serialize(node: .mapping(file), width: -1, allowUnicode: true)
  }

  private static let builtInNetworks = ["bridge", "host", "none"]

  private init(_ container: DockerContainer, in server: DockerServer, isForComparison: Bool) {
    self.container = container
    self.server = server
    config = server.detail(container.id)["Config"]
    host = server.detail(container.id)["HostConfig"]
    image = server.detail(container.imageID)["Config"]
    addProcess()
    addPorts()
    addMounts()
    addNetworks()
    addHealthCheck()
    addPrivileges()
    addLimits()
    if isForComparison { return }
    addLogging()
    addDependencies()
  }

  private var node: Node { .mapping(service) }

  /// Escapes `$` for Compose, and quotes any text that YAML would read as another type, such as `no` or `80:80`.
  private static func scalar(_ text: String) -> Node {
    let isPlain = text.wholeMatch(of: /[A-Za-z\/][\w\/.=@-]*(:[\w\/.-]+)*/) != nil && Node(text).any is String
    return Node(text.replacing("$", with: "$$"), Tag(.str), isPlain ? .plain : .doubleQuoted)
  }

  /// Whether the text looks like a short container id, Docker's default host name. Any id matches, because a container
  /// that Watchtower has re-created keeps the previous container's id as its host name.
  private static func isShortID(_ text: String) -> Bool { text.count == 12 && text.allSatisfy(\.isHexDigit) }

  private mutating func set(_ key: String, _ text: String, unless defaults: String...) {
    if !text.isEmpty, !defaults.contains(text) { service[key] = Self.scalar(text) }
  }

  private mutating func set(_ key: String, _ texts: [String]) {
    if !texts.isEmpty { service[key] = Node(texts.map(Self.scalar)) }
  }

  private mutating func set(_ key: String, _ flag: Bool) { if flag { service[key] = "true" } }

  private mutating func addProcess() {
    set("image", container.image)
    let generatedName = "\(container.stack)-\(container.service)-\(container.number)"
    set("container_name", container.name, unless: generatedName, "\(container.serviceName)_\(container.number)")
    set("restart", container.restartPolicy, unless: "no")
    let hasOwnEntrypoint = config["Entrypoint"].texts != image["Entrypoint"].texts
    if hasOwnEntrypoint { service["entrypoint"] = Node(config["Entrypoint"].texts.map(Self.scalar)) }
    if hasOwnEntrypoint || config["Cmd"].texts != image["Cmd"].texts { set("command", config["Cmd"].texts) }
    set("user", config["User"].text, unless: image["User"].text)
    set("working_dir", config["WorkingDir"].text, unless: image["WorkingDir"].text)
    // An entry without `=` unsets a variable, so keep it only if the image defines that variable.
    let inherited = image["Env"].texts
    let variables = config["Env"].texts.filter { $0.contains("=") || inherited.map(\.keyAndValue.key).contains($0) }
    set("environment", variables.filter { !inherited.contains($0) })
    let labels = config["Labels"].assignments.filter { !image["Labels"].assignments.contains($0) }
    set("labels", labels.filter { !$0.hasPrefix("com.docker.compose.") })
    set("init", host["Init"].flag)
    set("tty", config["Tty"].flag)
    set("stdin_open", config["OpenStdin"].flag)
    set("stop_signal", config["StopSignal"].text, unless: image["StopSignal"].text)
    let grace = config["StopTimeout"]
    if grace.isNumber, grace.number >= 0 { set("stop_grace_period", "\(grace.number)s") }
  }

  private mutating func addPorts() {
    let published = server.detail(container.id)["NetworkSettings"]["Ports"]
    var ports: [String] = []
    for (port, bindings) in host["PortBindings"].entries {
      for binding in bindings.items {
        // A binding without an address inherits the default address of its network or of the daemon, which may be
        // private.
        let actual = published[port].items.map { $0["HostIp"].text }
        let inherited = actual.contains("0.0.0.0") ? "" : actual.first ?? server.hostAddress(of: container.networks)
        let address = binding["HostIp"].text.isEmpty ? inherited : binding["HostIp"].text
        let prefix = address.isEmpty ? "" : address.contains(":") ? "[\(address)]:" : "\(address):"
        let hostPort = prefix + binding["HostPort"].text
        ports.append((hostPort.isEmpty ? "" : "\(hostPort):") + port.replacing("/tcp", with: ""))
      }
    }
    if host["PublishAllPorts"].flag {
      ports += config["ExposedPorts"].entries.map(\.key).filter { host["PortBindings"][$0].items.isEmpty }
    }
    set("ports", ports)
  }

  private mutating func addMounts() {
    var items: [Node] = []
    for mount in server.detail(container.id)["Mounts"].items.sorted(on: { $0["Destination"].text }) {
      let target = mount["Destination"].text
      guard let known = container.mounts.first(where: { $0.target == target }) else { continue }
      let options = host["Mounts"].items.first { $0["Target"].text == target } ?? DockerObject()
      let source = known.isAnonymous ? "" : known.volume ?? known.source ?? ""
      var item: Node.Mapping = ["type": Self.scalar(known.type)]
      if !source.isEmpty { item["source"] = Self.scalar(source) }
      item["target"] = Self.scalar(target)
      if !known.isWritable { item["read_only"] = "true" }
      let tmpfs = [("size", "SizeBytes", 10), ("mode", "Mode", 8)].filter { options["TmpfsOptions"][$0.1].number > 0 }
        .map { (Node($0.0), Self.scalar(String(options["TmpfsOptions"][$0.1].number, radix: $0.2))) }
      if !tmpfs.isEmpty { item["tmpfs"] = Node(tmpfs) }
      let subpath = options["VolumeOptions"]["Subpath"].text
      if !subpath.isEmpty { item["volume"] = ["subpath": Self.scalar(subpath)] }
      let bind = bindOptions(of: mount, requested: options["BindOptions"])
      if known.type == "bind", !bind.isEmpty { item["bind"] = .mapping(bind) }
      items.append(.mapping(item))
    }
    if !items.isEmpty { service["volumes"] = Node(items) }
    set("tmpfs", host["Tmpfs"].entries.map { $0.value.text.isEmpty ? $0.key : "\($0.key):\($0.value.text)" })
  }

  /// - Parameter requested: the bind options given with `--mount`. Docker stores the options of `-v` in `Binds`.
  private func bindOptions(of mount: DockerObject, requested: DockerObject) -> Node.Mapping {
    let short = host["Binds"].texts.map { $0.fields(separator: ":").map(String.init) }
      .first { $0.dropFirst().first?.normalisedPath == mount["Destination"].text }
    let propagation = mount["Propagation"].text
    // Docker adds `rslave` by itself if the source is above or below Docker's root directory.
    let source = mount["Source"].text
    let isStated = requested["Propagation"].text == "rslave" || short?.dropFirst(2).first?.contains("rslave") == true
    let isAdded =
      propagation == "rslave" && !isStated && (source.hasPrefix(server.root) || server.root.hasPrefix(source))
    var options = Node.Mapping()
    if !["", "rprivate"].contains(propagation), !isAdded { options["propagation"] = Self.scalar(propagation) }
    if short != nil || requested["CreateMountpoint"].flag { options["create_host_path"] = "true" }
    return options
  }

  private mutating func addDependencies() {
    let siblings = server.containers(of: container.stack).map(\.service)
    let entries = container.dependencies.filter { siblings.contains($0.service) }.sorted(on: \.service)
      .map { (Node($0.service), ["condition": Self.scalar($0.condition ?? "service_started")] as Node) }
    if container.project != nil, !entries.isEmpty { service["depends_on"] = Node(entries) }
  }

  private mutating func addNetworks() {
    if let name = container.networkOwner {
      let owner = server.networkOwner(of: container)
      let sibling = owner.flatMap { $0.stack == container.stack ? "service:\($0.service)" : nil }
      return set("network_mode", sibling ?? "container:\(owner?.name ?? name)")
    }
    let hostname = config["Hostname"].text
    if !Self.isShortID(hostname), container.networks != ["host"] { set("hostname", hostname) }
    set("domainname", config["Domainname"].text)
    set("extra_hosts", host["ExtraHosts"].texts)
    set("dns", host["Dns"].texts)
    set("dns_search", host["DnsSearch"].texts)
    set("dns_opt", host["DnsOptions"].texts)
    // From Docker 29 on, `inspect` does not distinguish a configured MAC address from a generated one, so read the
    // daemon's stored configuration too.
    let endpoints = server.storedConfigs[container.id]?["NetworkSettings"]["Networks"].entries ?? []
    let chosen = [config["MacAddress"].text] + endpoints.map { $0.value["DesiredMacAddress"].text }
    set("mac_address", chosen.first { !$0.isEmpty } ?? "")
    if Set(container.networks).isSubset(of: Self.builtInNetworks) {
      return set("network_mode", container.networks.first ?? "none", unless: "bridge")
    }
    var networks = Node.Mapping()
    for (name, endpoint) in server.detail(container.id)["NetworkSettings"]["Networks"].entries {
      var settings = Node.Mapping()
      let implied = [container.name, container.service, hostname]
      let aliases = endpoint["Aliases"].texts.filter { !implied.contains($0) && !Self.isShortID($0) }
      if !aliases.isEmpty { settings["aliases"] = Node(aliases.map(Self.scalar)) }
      for (key, field) in [("ipv4_address", "IPv4Address"), ("ipv6_address", "IPv6Address")] {
        let address = endpoint["IPAMConfig"][field].text
        if !address.isEmpty { settings[key] = Self.scalar(address) }
      }
      networks[name == "bridge" ? "default" : name] = .mapping(settings)
    }
    service["networks"] = .mapping(networks)
  }

  private mutating func addHealthCheck() {
    let check = config["Healthcheck"]
    if check == image["Healthcheck"] || check["Test"].texts.isEmpty { return }
    var settings: Node.Mapping = ["test": Node(check["Test"].texts.map(Self.scalar))]
    for (key, field) in [("interval", "Interval"), ("timeout", "Timeout"), ("start_period", "StartPeriod")]
    where check[field].number > 0 {
      settings[key] = Self.scalar(DurationText.format(.nanoseconds(check[field].number)))
    }
    if check["Retries"].number > 0 { settings["retries"] = Node("\(check["Retries"].number)") }
    service["healthcheck"] = .mapping(settings)
  }

  private mutating func addPrivileges() {
    set("privileged", host["Privileged"].flag)
    set("read_only", host["ReadonlyRootfs"].flag)
    set("cap_add", host["CapAdd"].texts)
    set("cap_drop", host["CapDrop"].texts)
    set("group_add", host["GroupAdd"].texts)
    // Docker records `systempaths=unconfined` only as an empty list of masked paths.
    let unmasked = host["MaskedPaths"].isEmptyList && !host["Privileged"].flag ? ["systempaths=unconfined"] : []
    set("security_opt", host["SecurityOpt"].texts + unmasked)
    let fields = ["PathOnHost", "PathInContainer", "CgroupPermissions"]
    let devices = host["Devices"].items.map { device in fields.map { device[$0].text }.filter { !$0.isEmpty } }
    set("devices", devices.map { $0.joined(separator: ":") } + cdiNames)
    set("device_cgroup_rules", host["DeviceCgroupRules"].texts)
    set("sysctls", host["Sysctls"].assignments)
    set("pid", host["PidMode"].text)
    set("ipc", host["IpcMode"].text, unless: "private", "shareable")
    set("uts", host["UTSMode"].text)
    set("runtime", host["Runtime"].text, unless: "runc", "nvidia")
  }

  private var cdiNames: [String] {
    let requested = host["DeviceRequests"].items.flatMap { request in
      let count = Int(request["Count"].number)
      let ids = request["DeviceIDs"].texts
      return CDIName.gpus(ids: ids, count: count < 0 ? nil : count, driver: request["Driver"].text)
    }
    if host["Runtime"].text != "nvidia" || requested.contains(where: { $0.hasPrefix(CDIName.gpuPrefix) }) {
      return requested
    }
    // The NVIDIA runtime may just be the daemon's default. It adds GPUs only if NVIDIA_VISIBLE_DEVICES is set.
    return requested + (CDIName.gpus(visibleWith: config["Env"].texts) ?? [])
  }

  private mutating func addLimits() {
    let numbers = [
      ("mem_limit", "Memory"), ("mem_reservation", "MemoryReservation"), ("cpu_quota", "CpuQuota"),
      ("cpu_period", "CpuPeriod"), ("cpu_shares", "CpuShares"), ("pids_limit", "PidsLimit"),
      ("oom_score_adj", "OomScoreAdj"),
    ]
    for (key, field) in numbers { set(key, "\(host[field].number)", unless: "0") }
    set("cpus", "\(Double(host["NanoCpus"].number) / 1e9)", unless: "0.0")
    set("shm_size", "\(host["ShmSize"].number)", unless: "0", "\(64 << 20)")
    // Unless it is told otherwise, Docker allows as much swap as memory.
    set("memswap_limit", "\(host["MemorySwap"].number)", unless: "0", "\(host["Memory"].number &* 2)")
    set("oom_kill_disable", host["OomKillDisable"].flag)
    // With cgroup v1 every container has the host's cgroup namespace, so the setting counts only with v2.
    if "/sys/fs/cgroup/cgroup.controllers".isExistingPath {
      set("cgroup", host["CgroupnsMode"].text, unless: "private")
    }
    set("cpuset", host["CpusetCpus"].text)
    set("cgroup_parent", host["CgroupParent"].text)
    let ulimits = host["Ulimits"].items.map { limit -> (Node, Node) in
      (Node(limit["Name"].text), ["soft": Node("\(limit["Soft"].number)"), "hard": Node("\(limit["Hard"].number)")])
    }
    if !ulimits.isEmpty { service["ulimits"] = Node(ulimits) }
  }

  private mutating func addLogging() {
    let driver = host["LogConfig"]["Type"].text
    let options = host["LogConfig"]["Config"].entries.map { (Node($0.key), Self.scalar($0.value.text)) }
    if ["", "json-file"].contains(driver), options.isEmpty { return }
    service["logging"] = ["driver": Self.scalar(driver), "options": Node(options)]
  }
}

extension DockerServer {
  /// Returns the first specific `host_binding_ipv4` among these networks; empty means all addresses.
  func hostAddress(of names: [String]) -> String {
    let addresses = names.compactMap { networks[$0]?["Options"][ClusterNetwork.hostAddressLabel].text }
    return addresses.first { !["", "0.0.0.0", "::"].contains($0) } ?? ""
  }
}
