import ClusterModel
import ClusterStore

/// Finds a setting with which a container's programs can become root on their node.
enum RootSetting {
  /// The capabilities that Docker grants by default.
  static let defaultCapabilities: Set = [
    "CHOWN", "DAC_OVERRIDE", "FSETID", "FOWNER", "MKNOD", "NET_RAW", "SETGID", "SETUID", "SETFCAP", "SETPCAP",
    "NET_BIND_SERVICE", "SYS_CHROOT", "KILL", "AUDIT_WRITE",
  ]
  /// Capabilities whose effect stays inside the container.
  private static let confinedCapabilities = defaultCapabilities.union([
    "NET_ADMIN", "IPC_LOCK", "SYS_NICE", "SYS_RESOURCE",
  ])
  private static let confinedDevices = [
    "/dev/dri", "/dev/snd", "/dev/video", "/dev/nvidia", "/dev/net/tun", "/dev/serial/", "/dev/ttyUSB", "/dev/ttyACM",
    "/dev/kfd", "/dev/apex_", CDIName.gpuPrefix, CDIName.amdPrefix, "intel.com/gpu=",
  ]
  private static let systemDirectories = [
    "/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/snap", "/sys", "/usr", "/var/run",
    "/var/spool", "/var/lib/containerd", "/var/lib/docker", "/var/lib/dpkg", "/var/lib/warren",
  ]
  /// System directories that can be mounted read-only without giving root access, unless the mount exposes a path in
  /// `credentials`.
  private static let readableDirectories = ["/bin", "/etc", "/lib", "/lib64", "/sbin", "/usr"]
  private static let credentials = [
    "/etc/shadow", "/etc/shadow-", "/etc/gshadow", "/etc/gshadow-", "/etc/security", "/etc/ssh", "/etc/warren",
    "/etc/wireguard",
  ]

  /// Normalizes a capability's name: upper case, without `CAP_`.
  static func capability(_ name: String) -> String { String(name.uppercased().trimmingPrefix("CAP_")) }

  /// Returns the Compose key of the first setting in `task` that gives root access to the node, or nil.
  static func find(in task: TaskSpec, _ view: StoreView) -> String? {
    let options = task.container.options
    let dataDirectories = view.nodes.map(\.description.dataDirectory).filter { !$0.isEmpty }
    let mount = task.container.mounts.first { mount in
      guard let path = hostPath(of: mount, in: view) else { return false }
      let isReadable = readableDirectories.contains(where: path.isWithin) && !path.hasSuffix(".sock")
      if mount.readOnly, isReadable, !(credentials + dataDirectories).contains(where: path.overlaps) { return false }
      let overlapsSystem = (systemDirectories + dataDirectories).contains(where: path.overlaps)
      return overlapsSystem || holdsLogin(path) || mount.propagation.hasSuffix("shared")
    }
    let capability = task.container.addedCapabilities.first { !confinedCapabilities.contains(Self.capability($0)) }
    let device = task.container.devices.first {
      $0.contains("..") || !confinedDevices.contains(where: $0.hasPrefix)
    }
    let hasPrivilegedHook =
      task.container.hasPrivilegedStep || (options.postStart + options.preStop).contains(where: \.isPrivileged)
    let joinsHostNetwork = view.service(named: task.networkOf)?.spec.task.network == .host
    let settings: [(key: String, isSet: Bool)] = [
      ("privileged", options.isPrivileged || hasPrivilegedHook),
      ("pid: host", options.sharesHostPID),
      ("ipc: host", options.sharesHostIPC),
      ("network_mode: host", task.network == .host || joinsHostNetwork),
      ("security_opt", options.securityOptions.contains { $0.hasSuffix("=unconfined") }),
      ("device_cgroup_rules", !options.deviceCgroupRules.isEmpty),
      ("cap_add: \(capability ?? "")", capability != nil),
      ("devices: \(device ?? "")", device != nil),
      ("volumes: \(mount?.source ?? "")", mount != nil),
    ]
    return settings.first(where: \.isSet)?.key
  }

  private static func hostPath(of mount: Mount, in view: StoreView) -> String? {
    if mount.kind == .bind { return mount.source.normalisedPath }
    guard mount.kind == .volume, let options = view.volume(named: mount.source)?.options else { return nil }
    // Treat a volume's `device` as a host path, because it may be the node's own disk.
    return options.values["device"].flatMap { $0.hasPrefix("/") ? $0.normalisedPath : nil }
  }

  /// Whether the path is a home directory, or one of its hidden entries, such as `.ssh`.
  private static func holdsLogin(_ path: String) -> Bool {
    let parts = path.split(separator: "/")
    guard parts.first == "root" || parts.first == "home" else { return false }
    return parts.dropFirst(parts.first == "root" ? 1 : 2).first?.hasPrefix(".") ?? true
  }
}
