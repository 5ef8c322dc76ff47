import ClusterModel

/// Rewrites a service's template so that its copy can affect nothing outside the drill. Pure.
enum DrillIsolation {
  /// The capabilities that act only within the container's own namespaces and files.
  private static let harmlessCapabilities: Set = [
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "IPC_LOCK", "KILL", "MKNOD", "NET_BIND_SERVICE",
    "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT", "SYS_NICE", "SYS_PTRACE", "SYS_RESOURCE",
  ]
  /// The system paths that a copy may mount. Other system paths may contain sockets or devices, which are usable even
  /// through a read-only mount.
  private static let harmlessSystemPaths = [
    "/etc/localtime", "/etc/timezone", "/etc/machine-id", "/usr/share/zoneinfo", "/lib/modules",
  ]

  /// Returns the reason why a copy of the service cannot be isolated, or nil if it can.
  static func obstacle(to task: TaskSpec) -> String? {
    let container = task.container
    let options = container.options
    if options.isPrivileged || container.hasPrivilegedStep { return "it is privileged" }
    if task.network == .host || options.sharesHostPID || options.sharesHostIPC {
      return "it uses a namespace of its node"
    }
    if !container.devices.isEmpty || !options.deviceCgroupRules.isEmpty { return "it uses devices" }
    if !options.securityOptions.isEmpty { return "it has security options" }
    if !options.dockerAPIPaths.isEmpty { return "it uses the Docker API" }
    if let capability = container.capAdd.first(where: { !harmlessCapabilities.contains($0) }) {
      return "it has the capability \(capability)"
    }
    let system = container.mounts.first { mount in
      mount.kind == .bind && mount.dataPath == nil
        && !harmlessSystemPaths.contains(where: mount.source.normalisedPath.isWithin)
    }
    return system.map { "it mounts \($0.source)" }
  }

  /// The copy's spec: one replica on this node, without ports, ingress or labels. The caller sets mounts and networks.
  static func copy(of service: ClusterService, named name: String, on node: NodeID) -> ServiceSpec {
    let original = service.spec
    var spec = ServiceSpec(name: name, task: original.task)
    spec.backups = [BackupPolicy.everyTarget: BackupPolicy(.off)]
    // A service without a health check counts as started once it has run this long.
    spec.update.monitor = .seconds(5)
    spec.task.placement = Placement()
    spec.task.placement.constraints = ["node.id==\(node)"]
    spec.task.ports = []
    spec.task.pin = false
    // Some programs, such as RabbitMQ, find their data by their host name.
    if spec.task.container.hostname.isEmpty {
      spec.task.container.hostname = "\(original.name.replacing("_", with: "-").prefix(61))-1"
    }
    spec.task.container.labels = [:]
    spec.task.container.stopGrace = .zero
    spec.task.container.options.preStop = []
    // When memory runs out, the kernel should kill the copy before the live application.
    spec.task.container.options.oomScoreAdjust = 1000
    if spec.task.container.options.pullPolicy == .always { spec.task.container.options.pullPolicy = .missing }
    return spec
  }
}
