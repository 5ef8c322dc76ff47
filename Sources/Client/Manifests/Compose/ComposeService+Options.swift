import ClusterModel

/// Reads the keys for a container's privileges and isolation. Also lists the keys that have no effect in Warren.
extension ComposeService {
  static let optionSetters: [String: Setter] = [
    "read_only": { $0.spec.task.container.readOnly = try $1.flag() },
    "init": { $0.spec.task.container.initProcess = try $1.flag() },
    "cap_add": { $0.spec.task.container.capAdd = try $1.texts(CapabilityName.parse).keepingLast { $0 } },
    "cap_drop": { $0.spec.task.container.capDrop = try $1.texts(CapabilityName.parse).keepingLast { $0 } },
    "devices": { try $0.addDevices($1) },
    "gpus": { try $0.addGPUs($1) },
    "runtime": { try $0.setRuntime($1) },
    "device_cgroup_rules": { $0.options.deviceCgroupRules = try $1.texts() },
    "ulimits": { $0.spec.task.container.ulimits = try ulimits($1) },
    "privileged": { $0.options.isPrivileged = try $1.flag() },
    "security_opt": { service, value in for option in try value.list() { try service.setSecurityOption(option) } },
    "sysctls": { $0.options.sysctls += try $1.pairs().map { "\($0.key)=\($0.value ?? "")" } },
    "domainname": { service, value in
      if try value.text() != "" { service.options.sysctls.append("kernel.domainname=\(try value.text())") }
    },
    "extra_hosts": {
      $0.options.extraHosts = try ComposeMerge.longForm(of: $1, "extra_hosts").texts(ExtraHostText.parse).keepingLast {
        $0
      }
    },
    "dns": { $0.options.dns = try words(in: $1) },
    "dns_search": { $0.options.dnsSearch = try words(in: $1) },
    "dns_opt": { $0.options.dnsOptions = try words(in: $1) },
    "group_add": { $0.options.groups = try words(in: $1) },
    "shm_size": { $0.options.shmBytes = try $1.text(ByteSize.parse) },
    "expose": { service, value in
      // A range is reduced to its first port, which is the one that a proxy would use.
      let ports = try value.listOrOne().compactMap {
        ExposedPort(try $0.text().replacing(/-[0-9]+/, with: ""))?.description
      }
      service.options.exposedPorts = Array(ports.keepingLast { $0 }.prefix(ExposedPort.mostOfImage))
    },
    "tty": { $0.options.hasTTY = try $1.flag() },
    "stdin_open": { $0.options.keepsStdinOpen = try $1.flag() },
    "pid": { $0.options.sharesHostPID = try $0.isHost($1) },
    "ipc": { $0.options.sharesHostIPC = try $0.isHost($1) },
    "platform": { service, value in
      guard let constraints = try? PlatformText.constraints(try value.text()) else {
        return try service.reading.leaveOut(value, "use an image for Linux")
      }
      service.spec.task.placement.constraints += constraints
    },
    "pull_policy": { service, value in
      let text = try value.text()
      if text.hasPrefix("every_") || ["daily", "weekly", "refresh"].contains(text) {
        return service.reading.warn(value, "has no effect: nothing is pulled by age; use always, or 'compose pull'")
      }
      service.options.pullPolicy = try value.choice([
        ("always", .always), ("missing", .missing), ("if_not_present", .missing), ("build", .missing),
        ("never", .never),
      ])
    },
    "logging": { try $0.setLogging($1) },
  ]

  /// The keys that take effect only in a stack. `warren apply` accepts and ignores them.
  static let stackSetters: [String: Setter] = [
    "cpu_shares": { $0.options.cpuShares = ContainerOptions.clampedShares(try $1.integer()) },
    "memswap_limit": { $0.options.memorySwapBytes = try $1.text() == "-1" ? -1 : $1.text(ByteSize.parse) },
    "oom_score_adj": { $0.options.oomScoreAdjust = try $1.integer(-1000...1000) },
  ]

  enum KeyRule {
    case accepted
    case noted(String)
    /// The key is refused unless its value is in `harmless`. The string suggests an alternative to the user.
    case unsupported(String, harmless: [String] = ["", "false"])
  }

  static let otherKeys: [String: KeyRule] = [
    "environment": .accepted, "env_file": .accepted, "pre_start": .accepted,
    "profiles": .accepted, "attach": .accepted, "develop": .accepted, "pull_refresh_after": .accepted,
    "cpu_period": .accepted,
    "annotations": .noted("use labels"), "isolation": .noted("it is for Windows"),
    "cpu_count": .noted("it is for Windows"),
    "cpu_percent": .noted("it is for Windows"),
    "cpu_shares": .noted("CPU time is shared by deploy.resources.reservations.cpus"),
    "mem_swappiness": .noted("the node's setting counts"), "memswap_limit": .noted("the memory limit includes swap"),
    "oom_score_adj": .noted("all containers have the same"),
    "userns_mode": .unsupported("containers use the node's user ids", harmless: ["", "host"]),
    "cgroup": .unsupported("mount /sys/fs/cgroup to read the node's", harmless: ["", "private"]),
    "cgroup_parent": .unsupported("limit the service with cpus and mem_limit"),
    "cpuset": .unsupported("limit the service with cpus"),
    "cpu_rt_period": .unsupported("limit the service with cpus"),
    "cpu_rt_runtime": .unsupported("limit the service with cpus"),
    "blkio_config": .unsupported("put the data on a disk of its own"),
    "storage_opt": .unsupported("use read_only and a tmpfs with a size"),
    "oom_kill_disable": .unsupported("raise mem_limit"),
    "mac_address": .unsupported("use network_mode: host"),
    "uts": .unsupported("use hostname: \"{{.Node.Hostname}}\""),
    "credential_spec": .unsupported("it is for Windows; use a secret"),
    "provider": .unsupported("run it as a service with an image"),
    "models": .unsupported("run the model's server as a service"),
    "use_api_socket": .unsupported("mount the socket under volumes"),
  ]

  var options: ContainerOptions {
    get { spec.task.container.options }
    set { spec.task.container.options = newValue }
  }

  private static func words(in value: DocumentValue) throws -> [String] {
    try value.listOrOne().map { try $0.text() }.filter { !$0.isEmpty }.keepingLast { $0 }
  }

  private func isHost(_ value: DocumentValue) throws -> Bool {
    let text = try value.text()
    if !["host", "private", "shareable", ""].contains(text) {
      try reading.leaveOut(value, "use host in both services, on one node")
    }
    return text == "host"
  }

  private mutating func setSecurityOption(_ value: DocumentValue) throws {
    let text = SecurityOptionText.canonical(try value.text())
    switch text.keyAndValue {
    case ("no-new-privileges", let flag):
      spec.task.container.allowNewPrivileges = try !flag.isEmpty && !value.replaced(by: .text(flag)).flag()
      lifeCycle.allowsNewPrivileges = spec.task.container.allowNewPrivileges
    case ("label", "disable"): break
    case ("label", _): reading.warn(value, "has no effect with label: containers get no SELinux label")
    case ("seccomp", "unconfined"), ("systempaths", "unconfined"), ("apparmor", _):
      options.securityOptions.append(text)
    default: try reading.leaveOut(value, "use the default seccomp profile, or seccomp=unconfined")
    }
  }

  private mutating func setLogging(_ value: DocumentValue) throws {
    for field in try value.fields() where field.key != "driver" && field.key != "options" {
      throw DocumentError.unknown(field, ["driver", "options"])
    }
    let given = try value.field("options")?.fields() ?? []
    if let field = try value.field("driver"), case let driver = try field.text(), !driver.isEmpty {
      guard ["journald", "gelf", "json-file", "local", "none"].contains(driver) else {
        return try reading.leaveOut(field, "use the driver journald or gelf, or a collector with x-warren.docker_logs")
      }
      let address = try given.first { $0.key == "gelf-address" }?.value.text()
      if driver == "gelf", address?.hasPrefix("udp://") != true {
        return try reading.leaveOut(field, "give it the option gelf-address: udp://HOST:PORT")
      }
      options.logDriver = ContainerOptions.LogDriver(rawValue: driver) ?? .local
    }
    var changed = options
    for option in given where !option.value.isNull {
      let hasEffect = try option.value.text { try LogOption.apply(option.key, $0, to: &changed) }
      if !hasEffect { reading.note(option.value, LogOption.noEffect) }
    }
    options = changed
  }

  private static func ulimits(_ value: DocumentValue) throws -> [Ulimit] {
    try value.entries().map { entry in
      guard entry.value.isMapping else { return try entry.value.text { try UlimitText.parse("\(entry.key)=\($0)") } }
      var limits: [String: String] = [:]
      for field in try entry.value.entries() {
        guard ["soft", "hard"].contains(field.key) else { throw DocumentError.unknown(field, ["soft", "hard"]) }
        limits[field.key] = try field.value.text()
      }
      guard let soft = limits["soft"], let hard = limits["hard"] else {
        throw entry.value.error("'\(entry.value.name)' needs both soft and hard")
      }
      do { return try UlimitText.parse("\(entry.key)=\(soft):\(hard)") } catch { throw entry.value.error("\(error)") }
    }
  }
}
