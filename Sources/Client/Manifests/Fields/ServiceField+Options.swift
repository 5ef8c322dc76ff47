import ClusterModel

extension ServiceField {
  // The fields of `ContainerOptions`, named as in `docker service create` or `docker run`.

  static let dockerLogs = flag("docker-logs", "Let its Docker API serve the logs and statistics of its node's tasks.") {
    $0.task.container.options.readsDockerLogs = $1
  }

  static let nodeAccess: [ServiceField] = [
    flag("privileged", "Give the container all capabilities and devices: it is root on the node.") {
      $0.task.container.options.isPrivileged = $1
    },
    flag("docker-api", "Mount a read-only Docker API at /var/run/docker.sock, for Traefik, Prometheus and the like.") {
      $0.task.container.options.dockerAPIPaths = $1 ? ["/var/run/docker.sock"] : []
    },
    dockerLogs,
    list(
      "security-opt", "option", "seccomp=unconfined, systempaths=unconfined or apparmor=PROFILE.",
      \.task.container.options.securityOptions,
      SecurityOptionText.canonical, identityName: "key", identity: { $0.keyAndValue.key }),
    words(
      "device-cgroup-rule", "rule", "Allow devices by number, for example 'c 189:* rmw'.",
      \.task.container.options.deviceCgroupRules),
    words("group", "group", "A further group of the process, by name or number.", \.task.container.options.groups),
    list(
      "sysctl", "key=value", "Set a kernel parameter of the container's namespaces.", \.task.container.options.sysctls,
      { $0 }, identityName: "key",
      identity: { $0.keyAndValue.key }),
    choice("pid", "host shares the node's processes (default: private).", ["private": false, "host": true]) {
      $0.task.container.options.sharesHostPID = $1
    },
    choice("ipc", "host shares the node's shared memory (default: private).", ["private": false, "host": true]) {
      $0.task.container.options.sharesHostIPC = $1
    },
  ]

  static let runtime: [ServiceField] = [
    choice(
      "pull-policy", "always (the default) asks the registry for each revision; missing, or never.",
      ["always": ContainerOptions.PullPolicy.always, "missing": .missing, "never": .never]
    ) { $0.task.container.options.pullPolicy = $1 },
    value("shm-size", "size", "Size of /dev/shm (default: 64MiB).", \.task.container.options.shmBytes, ByteSize.parse),
    flag("tty", "Give the container a terminal.") { $0.task.container.options.hasTTY = $1 },
    flag("stdin-open", "Keep the container's standard input open.") { $0.task.container.options.keepsStdinOpen = $1 },
  ]

  static let names: [ServiceField] = [
    list(
      "host", "name:address", "Add a line to /etc/hosts; the address host-gateway is the node.",
      \.task.container.options.extraHosts,
      ExtraHostText.parse, identity: { $0 }, parseIdentity: { (try? ExtraHostText.parse($0)) ?? $0 },
      alias: { $0.keyAndValue.key }),
    words(
      "dns", "address", "A DNS server for names outside the cluster, instead of the node's.",
      \.task.container.options.dns),
    words("dns-search", "domain", "A DNS search domain.", \.task.container.options.dnsSearch),
    words(
      "dns-option", "option", "An option of resolv.conf, for example ndots:2.", \.task.container.options.dnsOptions),
  ]

  static let logs: [ServiceField] = [
    choice(
      "log-driver", "journald and gelf also send its output on; local does not (default: as the node).",
      [
        "default": ContainerOptions.LogDriver?.none, "local": .local, "journald": .journald, "gelf": .gelf,
        "none": .discard,
      ]
    ) { $0.task.container.options.logDriver = $1 },
    value(
      "log-tag", "tag", "Its tag in the journal or in GELF.", \.task.container.options.logTag, { $0 }),
    value("log-address", "url", "For gelf: udp://HOST:PORT.", \.task.container.options.logAddress, { $0 }),
    words("log-label", "key", "For gelf: a container label to send.", \.task.container.options.logLabels),
    value(
      "log-max-size", "size", "Size at which a task's log file is rotated.", \.task.container.options.logMaxBytes,
      ByteSize.parse),
    value(
      "log-max-files", "n", "How many log files a task keeps.", \.task.container.options.logMaxFiles, NumberText.count),
  ]

  private static func words(_ name: String, _ valueName: String, _ help: String, _ path: Path<[String]>) -> ServiceField
  {
    list(name, valueName, help, path, { $0 }, identity: { $0 })
  }
}
