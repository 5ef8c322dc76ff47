import ClusterModel
import OCI

extension SpecBuilder {
  /// The path at which the init program is mounted. It is normally in the container's `/dev`, a tmpfs, so that no mount
  /// point is left in the container's files. If `/dev` is a bind mount from the node, the path is in `/` instead.
  var initPath: String {
    recipe.spec.mounts.contains { $0.kind == .bind && Self.isInside("/dev/init", $0.target) }
      ? "/.warren-init" : "/dev/init"
  }

  /// All mounts, parents first, so that none hides another. A user's mount replaces a default mount at the same path. A
  /// bind mount also replaces all default mounts below it, which would otherwise create files in the node's folder.
  func mounts() throws(WarrenError) -> [RuntimeSpec.Mount] {
    let given = recipe.spec.mounts
    var ours = Self.kernelMounts.map(adjusted)
    let files = [
      ("/etc/hosts", recipe.hostsFile), ("/etc/hostname", recipe.hostnameFile),
      ("/etc/resolv.conf", recipe.resolvConfFile),
    ]
    for case (let target, let source?) in files {
      ours.append(Self.bind(source, target, readOnly: recipe.spec.readOnly))
    }
    if let marker = recipe.markerFile { ours.append(Self.bind(marker, "/.dockerenv", readOnly: true)) }
    if recipe.spec.initProcess { ours.append(try initMount()) }
    ours.removeAll { mount in
      given.contains {
        Self.parts($0.target) == Self.parts(mount.destination)
          || $0.kind == .bind && Self.isInside(mount.destination, $0.target)
      }
    }
    return Self.parentsFirst(ours + (try given.map(userMount)))
  }

  /// Sorts mounts by depth. Mounts of equal depth keep their order.
  static func parentsFirst(_ mounts: [RuntimeSpec.Mount]) -> [RuntimeSpec.Mount] {
    mounts.sorted(on: { parts($0.destination).count })
  }

  private func adjusted(_ mount: RuntimeSpec.Mount) -> RuntimeSpec.Mount {
    var mount = mount
    switch mount.destination {
    case "/dev/shm" where options.sharesHostIPC, "/dev/mqueue" where options.sharesHostIPC:
      return Self.bind(mount.destination, mount.destination, readOnly: false)
    case "/dev/shm" where options.shmBytes > 0:
      mount.options = mount.options.map { $0.hasPrefix("size=") ? "size=\(options.shmBytes)" : $0 }
    case "/sys" where options.isPrivileged, "/sys/fs/cgroup" where options.isPrivileged:
      mount.options.removeAll { $0 == "ro" }
    default: break
    }
    return mount
  }

  /// The propagation mode of the container's root, which limits the propagation of all its mounts.
  var rootPropagation: String? {
    let asked = recipe.spec.mounts.map(\.propagation)
    return asked.contains { $0.hasSuffix("shared") }
      ? "shared" : asked.contains { $0.hasSuffix("slave") } ? "rslave" : nil
  }

  private func initMount() throws(WarrenError) -> RuntimeSpec.Mount {
    guard let program = facts.initProgram else {
      throw WarrenError(
        .failedPrecondition,
        "--init needs a static init program and this node has none; install one, on Debian: apt-get install tini")
    }
    return .init(initPath, type: "bind", source: program, options: ["bind", "rprivate", "ro", "nosuid", "nodev"])
  }

  private func userMount(_ mount: ClusterModel.Mount) throws(WarrenError) -> RuntimeSpec.Mount {
    guard mount.target.hasPrefix("/"), mount.target != "/" else {
      throw WarrenError(
        .invalidArgument, "cannot mount over \(mount.target): the target must be an absolute path below /")
    }
    switch mount.kind {
    case .bind:
      var bind = Self.bind(mount.source, mount.target, readOnly: mount.readOnly, propagation: mount.propagation)
      // Keep `ro` as well, for runtimes that ignore `rro`, such as runc before 1.1.
      if try isRecursivelyReadOnly(mount) { bind.options.append("rro") }
      return bind
    case .volume:
      throw WarrenError(
        .internalError, "the volume at \(mount.target) was not prepared; this is a bug in warren; report it")
    case .tmpfs:
      var options = ["noexec", "nosuid", "nodev", "mode=1777", mount.readOnly ? "ro" : "rw"] + mount.tmpfsOptions
      if mount.tmpfsSizeBytes > 0 { options.append("size=\(mount.tmpfsSizeBytes)") }
      return .init(mount.target, type: "tmpfs", source: "tmpfs", options: options)
    }
  }

  /// Whether the submounts of a read-only bind mount become read-only too, as in Docker 25. This affects the submounts
  /// that exist when the container is created, whatever the propagation mode.
  private func isRecursivelyReadOnly(_ mount: ClusterModel.Mount) throws(WarrenError) -> Bool {
    guard mount.readOnly, mount.recursive != "writable" else { return false }
    if mount.recursive == "readonly", !facts.hasRecursiveReadOnly {
      throw WarrenError(
        .failedPrecondition,
        "cannot make the mounts below \(mount.source) read-only; that needs Linux 5.12; "
          + "upgrade this node's kernel, or leave out recursive=readonly")
    }
    return facts.hasRecursiveReadOnly
  }

  private static func bind(_ source: String, _ target: String, readOnly: Bool, propagation: String = "")
    -> RuntimeSpec.Mount
  {
    .init(
      target, type: "bind", source: source,
      options: ["rbind", propagation.isEmpty ? "rprivate" : propagation, readOnly ? "ro" : "rw"])
  }

  /// Whether a path is the folder, or below it.
  private static func isInside(_ path: String, _ folder: String) -> Bool { parts(path).starts(with: parts(folder)) }

  private static func parts(_ path: String) -> [Substring] { path.split(separator: "/").filter { $0 != "." } }

  /// The default mounts. As in Docker, `/run` is not one of them: a tmpfs would hide the image's folders there.
  private static let kernelMounts: [RuntimeSpec.Mount] = [
    .init("/proc", type: "proc", source: "proc", options: ["nosuid", "noexec", "nodev"]),
    .init("/dev", type: "tmpfs", source: "tmpfs", options: ["nosuid", "strictatime", "mode=755", "size=65536k"]),
    .init(
      "/dev/pts", type: "devpts", source: "devpts",
      options: ["nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"]),
    .init(
      "/dev/shm", type: "tmpfs", source: "shm", options: ["nosuid", "noexec", "nodev", "mode=1777", "size=65536k"]),
    .init("/dev/mqueue", type: "mqueue", source: "mqueue", options: ["nosuid", "noexec", "nodev"]),
    .init("/sys", type: "sysfs", source: "sysfs", options: ["nosuid", "noexec", "nodev", "ro"]),
    // Runtimes such as the JVM, Go and Node read their own limits from the cgroup files.
    .init("/sys/fs/cgroup", type: "cgroup", source: "cgroup", options: ["ro", "nosuid", "noexec", "nodev"]),
  ]
}
