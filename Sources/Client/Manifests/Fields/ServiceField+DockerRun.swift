import ClusterModel

/// The options of `docker run` that set a field of the service: https://docs.docker.com/reference/cli/docker/container/run/
extension ServiceField {
  /// The fields in the order in which they are applied.
  package static let dockerRun: [ServiceField] =
    all.filter { sharedWithDocker.contains($0.name) }
    + all.compactMap { field in dockerNames[field.name].map { name in field.with { $0.name = name } } }
    + dockerProcess + dockerNetwork + dockerResources

  /// The options of `service create` that mean the same in Docker.
  private static let sharedWithDocker: Set = [
    "mount", "tmpfs", "read-only", "init", "stop-signal", "cap-add", "cap-drop", "device", "device-cgroup-rule",
    "ulimit", "privileged", "sysctl", "pid", "shm-size", "dns", "dns-search", "dns-option", "platform",
    "network-alias", "cpus", "memory", "pids-limit", "hostname",
  ]

  /// Docker's names for the options of `service create` that differ only in their names.
  private static let dockerNames = ["group": "group-add", "host": "add-host", "reserve-memory": "memory-reservation"]

  private static let dockerProcess: [ServiceField] = [
    repeated("label", "key[=value]", "Add a label.") { text in
      let label = try KeyValue.parseLabel(text.contains("=") ? text : "\(text)=")
      return { $0.task.container.labels[label.key] = label.value }
    }.with { $0.shortName = "l" },
    value("stop-timeout", "n", "Seconds between the stop signal and SIGKILL (default: 10).", \.task.container.stopGrace)
    {
      // Docker's -1 means no limit, and becomes the longest time that managers accept.
      $0 == "-1" ? ContainerSpec.longestStopGrace : .seconds(try NumberText.count($0))
    },
    repeated("security-opt", "option", "no-new-privileges, seccomp=unconfined, apparmor=PROFILE, and the like.") {
      switch SecurityOptionText.canonical($0).keyAndValue {
      case ("no-new-privileges", let flag):
        guard ["", "true", "false"].contains(flag) else { throw ValueError("'\(flag)' is not true or false") }
        return { $0.task.container.allowNewPrivileges = flag == "false" }
      // Containers get no SELinux label in any case.
      case ("label", "disable"): return { _ in }
      case (let key, let value): return { $0.task.container.options.securityOptions.append("\(key)=\(value)") }
      }
    },
    choice(
      "ipc", "host shares the node's shared memory (default: private).",
      ["private": false, "shareable": false, "host": true]
    ) { $0.task.container.options.sharesHostIPC = $1 },
    value("domainname", "name", "The container's NIS domain name.", parse: { $0 }) {
      $0.task.container.options.sysctls.append("kernel.domainname=\($1)")
    },
    choice("userns", "Only host: containers use the node's user ids.", ["host": ()]) { _, _ in },
    choice("cgroupns", "Only private: a container sees its own cgroup.", ["private": ()]) { _, _ in },
  ]

  private static let dockerNetwork: [ServiceField] = [
    repeated("publish", "port", "Publish a port or a range: [[ip:]host:]container[/udp].") { text in
      let ports = try PortText.parseRanges(text)
      return { $0.task.ports += ports }
    }.with { $0.shortName = "p" },
    repeated("expose", "port", "Tell proxies that the container listens on this port.") { text in
      guard let port = ExposedPort(text.replacing(/-[0-9]+/, with: "")) else {
        throw ValueError("'\(text)' is not a port; use for example 80 or 53/udp")
      }
      return { $0.task.container.options.exposedPorts.append("\(port)") }
    },
    repeated("network", "name", "Join a network, or use host, none or container:NAME.") {
      try join($0.replacing(/^container:/, with: "service:"), keepsDefault: false)
    }.with { $0.completion = .choices(["bridge", "host", "none"]) },
    value("ip", "address", "A fixed address in the first --network.") { text in
      guard let address = IPv4Address(text) else { throw ValueError("'\(text)' is not an IPv4 address") }
      return address
    } set: { (spec, address: IPv4Address) in
      if spec.task.networks.isEmpty {
        throw FieldError { "\($0("ip")) needs \($0("network")) with a network of yours" }
      }
      spec.task.networks[0].address = address
    },
  ]

  private static let dockerResources: [ServiceField] = [
    value("cpu-shares", "n", "CPU weight, relative to 1024.", \.task.container.options.cpuShares) {
      ContainerOptions.clampedShares(try NumberText.count($0))
    }.with { $0.shortName = "c" },
    value("memory-swap", "size", "Limit of memory and swap together; -1 for any swap.") {
      $0 == "-1" ? -1 : try ByteSize.parse($0)
    } set: { (spec, bytes: Int64) in
      if spec.task.limits.memoryBytes == 0 { throw FieldError { "\($0("memory-swap")) needs \($0("memory"))" } }
      spec.task.container.options.memorySwapBytes = bytes
    },
    value("oom-score-adj", "n", "From -1000 to 1000; higher is killed first.", \.task.container.options.oomScoreAdjust)
    {
      guard let score = Int($0), (-1000...1000).contains(score) else {
        throw ValueError("'\($0)' is not a whole number from -1000 to 1000")
      }
      return score
    },
  ]

  /// A field that may be given several times, but only when its service is created.
  private static func repeated(_ name: String, _ valueName: String, _ help: String, _ parse: @escaping Parser)
    -> ServiceField
  {
    ServiceField(
      name, valueName, help, .list(ListOperations(append: parse, put: parse, remove: parse, identityName: valueName)))
  }
}

extension ContainerOptions {
  /// Clamps a CPU weight to the kernel's range, as Docker does.
  static func clampedShares(_ shares: Int) -> Int { shares == 0 ? 0 : min(max(shares, 2), 262_144) }
}
